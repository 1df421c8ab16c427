import EtcdAPI
import FoundationEssentials
import KubernetesObjects
import Wire

extension Step {
    /// A longer value is shown in part.
    private static let previewSize = 72
    /// So many equal bytes are shown before the first difference.
    private static let leadSize = 24

    /// The value that the step removes and the one that it writes, each in one line. Long values are cut
    /// around their first difference, and Secrets of Kubernetes are hidden.
    package var previews: (old: String?, new: String?) {
        let (removes, puts) = (action == .change || action == .delete, action == .change || action == .create)
        let equalCount = zip(present.value, pair.value).prefix { $0 == $1 }.count
        let isShort = max(present.value.count, pair.value.count) <= Self.previewSize
        let start = isShort || present.value == pair.value ? 0 : max(0, equalCount - Self.leadSize)
        return (
            removes ? Self.preview(of: present, from: start) : nil,
            puts ? Self.preview(of: pair, from: start) : nil
        )
    }

    private static func preview(of pair: Pair, from start: Int) -> String {
        let (value, lease) = (pair.value, pair.lease == 0 ? "" : " (lease \(hexLease(pair.lease)))")
        if KubernetesObject.isSecret(Array(value.prefix(previewSize))) {
            return "(a Secret of \(sizeText(UInt64(value.count))))" + lease
        }
        let part = value.dropFirst(start).prefix(previewSize)
        if part.count == value.count { return goQuoted(part) + lease }
        let (before, after) = (start > 0 ? "..." : "", start + part.count < value.count ? "..." : "")
        return "\(before)\(goQuoted(part))\(after) (\(sizeText(UInt64(value.count))))" + lease
    }

    static func hexLease(_ lease: Int64) -> String { String(UInt64(bitPattern: lease), radix: 16) }
}
