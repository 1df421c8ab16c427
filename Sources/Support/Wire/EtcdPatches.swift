/// The releases of etcd that this server stands for.
///
/// Scanners go by the patch number, and so do clients: kube-apiserver asks for the progress of watches only
/// from 3.4.31 and 3.5.13 on. Raise one only when this server has the fixes of that release.
package enum EtcdPatches {
    /// The last patch release of each minor version of etcd 3.
    package static let last = [1: 20, 2: 32, 3: 27, 4: 45, 5: 37, 6: 18, 7: 5]
    package static let newestMinor = last.keys.max() ?? 0
    /// Such as `3.7.5`.
    package static let newest = "3.\(newestMinor).\(last[newestMinor] ?? 0)"
}
