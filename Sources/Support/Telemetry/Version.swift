import Wire

/// The versions this server reports. Those that clients and peers compare are etcd's.
package enum Version {
    /// The release of swift-etcd itself. The packages take their version from `--version`, and so from here.
    package static let release = "1.7.0"
    /// The release of etcd whose behaviour and protocol this program has. A running member tells the version
    /// of its cluster instead (`Membership.toldVersion`).
    package static let etcd = EtcdPatches.newest
    /// The lowest cluster version this server can join.
    package static let minimumCluster = "3.0.0"
    /// The value of etcd's line for the Go version, for scripts that parse the text.
    package static let runtime = "none (Swift \(compiler))"

    #if compiler(>=6.3)
        private static let compiler = "6.3"
    #else
        private static let compiler = "6.2"
    #endif

    #if arch(x86_64)
        package static let platform = "linux/amd64"
    #elseif arch(arm64)
        package static let platform = "linux/arm64"
    #else
        package static let platform = "linux/unknown"
    #endif

    /// What the command `version` of a tool prints. Scripts get etcd's two lines and no more.
    package static func text(tool: String, isForTerminal: Bool) -> String {
        let api = etcd.split(separator: ".").prefix(2).joined(separator: ".")
        let own = isForTerminal ? "Release: swift-etcd \(release)\n" : ""
        return "\(tool) version: \(etcd)\nAPI version: \(api)\n" + own
    }

    /// What `--version` prints: etcd's four lines and the release, each ended by a line feed. Scripts search
    /// the text for "etcd Version", so the last line avoids that word.
    package static func text(commit: String) -> String {
        """
        etcd Version: \(etcd)
        Git SHA: \(commit)
        Go Version: \(runtime)
        Go OS/Arch: \(platform)
        Release: swift-etcd \(release)

        """
    }
}
