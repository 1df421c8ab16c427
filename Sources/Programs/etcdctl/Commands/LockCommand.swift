import EtcdAPI
import EtcdClient
import FoundationEssentials
import Terminal

extension Etcdctl {
    private static let ttl = Flag("ttl", Int64(10), "timeout for session")

    static let lock = Command(
        use: "lock <lockname> [exec-command arg1 arg2 ...]", short: "Acquires a named lock",
        group: .concurrency,
        flags: [ttl]
    ) { invocation in
        var invocation = invocation
        guard let name = invocation.arguments.first else {
            throw Exit.badArguments("lock takes a lock name argument and an optional command to execute")
        }
        let (client, printer) = try await invocation.connect()
        let timeToLive = Duration.seconds(max(1, invocation[ttl]))
        let lock = try await Interruption.cancelling { () async throws(EtcdError) in
            try await client.lock(Bytes(name), timeToLive: timeToLive)
        }
        let program = Array(invocation.arguments.dropFirst())
        guard program.isEmpty else { return try await run(program, under: lock) }
        try printer.print(try await entry(lock.key, client))
        guard await Interruption.comes(before: { await lock.lease.ended() }) else {
            throw Exit(.error, "session expired")
        }
        try await lock.unlock()
    }

    /// Runs a program while the lock is held, and ends as it does. The loss of the lock ends the program.
    private static func run(_ program: [[UInt8]], under lock: Lock) async throws {
        Interruption.whenItComes {}  // the program gets it too, and decides
        let variables = [
            "ETCD_LOCK_KEY=".utf8 + lock.key.array, Array("ETCD_LOCK_REV=\(lock.revision)".utf8),
        ]
        // The work is cancelled a sixth of the TTL before the lease can end.
        let grace = min(lock.lease.timeToLive / 8, .seconds(30))
        let status: Int32
        do {
            status = try await lock.run { _ in
                try await LockKeeper.run(program, variables: variables, grace: grace)
            }
        } catch let error as EtcdError where error.code == .aborted {
            throw Exit(.error, "session expired")
        }
        if status != 0 {
            report("Error: exit status \(status)")
            throw Exit(status: status)
        }
    }

    /// The key that stands for a lock or a leadership, as `get` has it.
    private static func entry(_ key: Bytes, _ client: Client) async throws -> RangeResponse {
        var request = RangeRequest()
        request.key = Data(key)
        return try await client.ask(.range, request)
    }

    private static let listen = Flag("listen", short: "l", false, "observation mode")

    static let elect = Command(
        use: "elect <election-name> [proposal]", short: "Observes and participates in leader election",
        group: .concurrency, flags: [listen]
    ) { invocation in
        var invocation = invocation
        let arguments = invocation.arguments
        guard (1...2).contains(arguments.count) else {
            throw Exit.badArguments(
                "elect takes one election name argument and an optional proposal argument")
        }
        let isListening = invocation[listen]
        if arguments.count == 1, !isListening {
            throw Exit.badArguments("no proposal argument but -l not set")
        }
        if arguments.count == 2, isListening { throw Exit.badArguments("proposal given but -l is set") }
        let (client, printer) = try await invocation.connect()
        if isListening { return try await observe(Bytes(arguments[0]), client, printer) }
        let leadership = try await Interruption.cancelling { () async throws(EtcdError) in
            try await client.campaign(in: Bytes(arguments[0]), as: Bytes(arguments[1]))
        }
        try printer.print(try await entry(leadership.key, client))
        guard await Interruption.comes(before: { await leadership.lease.ended() }) else {
            throw Exit(.error, "elect: session expired")
        }
        try await leadership.resign()
    }

    /// Prints who leads until it is interrupted.
    private static func observe(_ election: Bytes, _ client: Client, _ printer: Printer) async throws {
        Interruption.whenItComes { end(Exit(status: 0)) }
        let observer = ElectionObserver(client, election)
        while true { try printer.print(try await observer.next()) }
    }
}
