import EtcdAPI
import EtcdClient
import FoundationEssentials
import Terminal

extension Etcdctl {
    private static let topCluster = Flag("cluster", false, "use all endpoints from the cluster member list")
    private static let topOnce = Flag("once", false, "print once, also on a terminal")
    private static let topInterval = Flag(
        "interval", Duration.seconds(2), "time between updates on a terminal")
    private static let topLimit = Flag("limit", Int64(10), "most rows of each table (0: all that are known)")
    private static let topDepth = Flag("depth", Int64(2), "levels of prefixes, each ending with a slash")
    private static let topConnections = Flag(
        "connections", false, "list the connections with their certificates, in place of the other tables")
    private static let topHolder = Flag(
        "holder", [UInt8](), "tell who holds this key, lock, election or lease, and nothing else")

    static let top = Command(
        use: "top [options] [prefix]",
        short: "Shows which clients keep a member busy, and what fills the store",
        long: """
            Shows the clients of each endpoint, the busiest first, and the largest prefixes of the keys, or of
            those below the given prefix. Rates are the mean of the last five to ten seconds.

            HISTORY is what old revisions and deleted keys take until they are compacted. Leases count for the
            client that has last granted or renewed them at that member.

            On a terminal the tables are updated until Ctrl-C. A user without the role root sees its own
            connections and leases, and the keys that it may read.
            """,
        group: .utility,
        flags: [topCluster, topConnections, topDepth, topHolder, topInterval, topLimit, topOnce]
    ) { invocation in
        var invocation = invocation
        if invocation.arguments.count > 1 { throw Exit.badArguments("top accepts at most one prefix") }
        if invocation[topLimit] < 0 { throw Exit.badArguments("--limit must not be negative") }
        if invocation[topDepth] < 0 { throw Exit.badArguments("--depth must not be negative") }
        if invocation[topInterval] < .milliseconds(100) {
            throw Exit.badArguments("--interval must be at least 100ms")
        }
        let (configuration, printer) = try await invocation.prepare()
        let limit = invocation[topLimit] == 0 ? .max : Int(invocation[topLimit])
        if invocation.isGiven(topHolder) {
            let holders = try await HolderReport(of: invocation[topHolder], configuration, limit: limit)
            try printer.print(holders)
            for failure in holders.failures { report(failure) }
            if holders.isKnown { return }
            throw Exit(.error, nil)
        }
        var request = PrefixesRequest()
        request.prefix = Data(invocation.arguments.first ?? [])
        request.depth = UInt32(clamping: invocation[topDepth])
        let clients = try await invocation.members(configuration).map { endpoint in
            var own = configuration
            own.endpoints = [endpoint]
            return try Client(own)
        }
        let isLive = printer.output.isTerminal && printer.format != .json && !invocation[topOnce]
        var isFirst = true
        while true {
            let top = await TopReport(
                asking: clients, invocation[topConnections] ? nil : request, limit: limit)
            if isFirst, top.members.isEmpty { throw Exit(.error, top.failures.joined(separator: "\n")) }
            if isLive { printer.output.clearScreen() }
            try printer.print(top)
            for failure in top.failures { report(failure) }
            guard isLive else {
                if top.failures.isEmpty { return }
                throw Exit(.error, nil)
            }
            isFirst = false
            await clients.first?.rest(invocation[topInterval])
        }
    }
}
