/// The texts about the command line, each ended by a line feed.
enum HelpText {
    /// Follows the message when the command line cannot be read.
    static let usage = """
        Usage:

          etcd [flags]
            Run a member.

          etcd gateway start [flags]
            Forward the connections of clients to the members of a cluster.

          etcd grpc-proxy start [flags]
            Answer clients as a member does, and ask the cluster less.

          etcd --check [flags]
            Tell whether a member would start and be reached, and change nothing.

          etcd --version
            Print the version.

          etcd -h | --help
            Print the main flags, or all of them.

          etcd --config-file FILE
            Run a member with the parameters of FILE; other flags and ETCD_* variables do not count.

        """

    /// What `-h` prints on a terminal: the flags that make a member of a cluster.
    static let short: String = {
        let names = [
            "name", "data-dir", "listen-client-urls", "advertise-client-urls", "listen-peer-urls",
            "initial-advertise-peer-urls", "initial-cluster", "initial-cluster-state",
            "auto-compaction-retention", "quota-backend-bytes",
        ]
        return "Usage: etcd [flags]\n\n" + names.compactMap { FlagTable.byName[$0] }.map(entry).joined()
            + variables + "`etcd --help` has all flags, and `etcd --check` tries them without a start.\n"
    }()

    /// What `--help` prints: every flag with its default, in the groups of the table.
    static let full: String = {
        let groups = FlagTable.groups.map { "\n\($0.title):\n" + $0.flags.map(entry).joined() }
        return usage + groups.joined() + variables
    }()

    private static let variables =
        "\nA flag's environment variable is ETCD_ and its name in capitals, - as _.\n"

    private static func entry(_ flag: Flag) -> String {
        let value = flag.shownDefault ?? flag.text(in: Settings())
        var text = flag.isIgnored ? "  --\(flag.name)\n" : "  --\(flag.name) '\(value)'\n"
        text += "    \(flag.summary)\n"
        if let reason = flag.idle { text += "    Without effect: \(reason).\n" }
        if flag.hasExperimentalName { text += "    Also called --experimental-\(flag.name).\n" }
        return text
    }
}
