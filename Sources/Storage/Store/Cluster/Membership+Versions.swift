import Wire

extension ClusterVersion {
    package static let v3_1 = ClusterVersion(major: 3, minor: 1)
    package static let v3_2 = ClusterVersion(major: 3, minor: 2)
    package static let v3_3 = ClusterVersion(major: 3, minor: 3)
    package static let v3_4 = ClusterVersion(major: 3, minor: 4)
    package static let v3_5 = ClusterVersion(major: 3, minor: 5)
    package static let v3_6 = ClusterVersion(major: 3, minor: 6)
    package static let v3_7 = ClusterVersion(major: 3, minor: 7)
    /// The version of this program, and of a cluster that only its members have founded.
    package static let newest = ClusterVersion(major: 3, minor: EtcdPatches.newestMinor)

    /// The last release of this minor version that is known here.
    var lastRelease: ClusterVersion {
        ClusterVersion(major: major, minor: minor, patch: EtcdPatches.last[minor] ?? 0)
    }
}

/// A member stands for an etcd of the cluster's version (docs/protocol/versions.md). A leader of any kind
/// raises that version to the lowest one that the members tell, so it stays until an operator raises it.
extension Membership {
    /// The version of the cluster, or nil while there is none or only the provisional one.
    package var decidedVersion: ClusterVersion? {
        clusterVersion.flatMap { $0 > Compatibility.provisionalVersion ? $0.withoutPatch : nil }
    }

    /// The version whose answers this member gives. The log determines it, so it may decide what an entry
    /// does.
    package var servedVersion: ClusterVersion { min(max(decidedVersion ?? .newest, .v3_1), .newest) }

    /// The release that this member tells clients and other members.
    package var toldVersion: ClusterVersion { servedVersion.lastRelease }

    /// Whether the cluster still allows for etcd, so that an operator has something to raise.
    package var isVersionHeld: Bool { hasEtcd || servedVersion < .newest }

    /// The page `/version`.
    package var versionsJSON: String {
        let told = toldVersion
        return JSONWriter.object { json in
            json.text("etcdserver", told.text)
            json.text("etcdcluster", clusterVersion?.text ?? "not_decided")
            json.text("storage", told.withoutPatch.text)
        }.string
    }
}
