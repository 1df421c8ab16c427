import ArgumentParser

/// etcd's load generator, for any etcd.
struct Benchmark: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "benchmark", abstract: "Measures a server of etcd's API by a load.",
        subcommands: [
            PutCommand.self, RangeCommand.self, TxnPutCommand.self, TxnMixedCommand.self, STMCommand.self,
            LeaseKeepAliveCommand.self, WatchCommand.self, WatchGetCommand.self, WatchLatencyCommand.self,
            CompactionCommand.self, KubernetesCommand.self, NodesCommand.self, MVCCCommand.self,
            ReplayCommand.self, CompareCommand.self, ValuesCommand.self,
        ])
}
