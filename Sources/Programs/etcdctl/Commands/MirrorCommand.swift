import EtcdAPI
import EtcdClient
import FoundationEssentials
import Glibc
import Synchronization
import Terminal

private enum MirrorFlags {
    static let prefix = Flag("prefix", [UInt8](), "Key-value prefix to mirror")
    static let rev = Flag("rev", Int64(0), "Specify the kv revision to start to mirror")
    static let destinationPrefix = Flag(
        "dest-prefix", [UInt8](),
        "destination prefix to mirror a prefix to a different prefix in the destination cluster")
    static let noDestinationPrefix = Flag(
        "no-dest-prefix", false, "mirror key-values to the root of the destination cluster")
    static let maxTxnOps = Flag(
        "max-txn-ops", Int64(128),
        "Maximum number of operations permitted in a transaction during syncing updates.")
    static let cert = Flag(
        "dest-cert", [UInt8](),
        "Identify secure client using this TLS certificate file for the destination cluster")
    static let key = Flag("dest-key", [UInt8](), "Identify secure client using this TLS key file")
    static let cacert = Flag(
        "dest-cacert", [UInt8](), "Verify certificates of TLS enabled secure servers using this CA bundle")
    static let insecureTransport = Flag(
        "dest-insecure-transport", true, "Disable transport security for client connections")
    static let user = Flag(
        "dest-user", [UInt8](),
        "Destination username[:password] for authentication (prompt if password is not supplied)")
    static let password = Flag(
        "dest-password", [UInt8](),
        "Destination password for authentication "
            + "(if this option is used, --user option shouldn't include password)"
    )
    static let all: [any AnyFlag] = [
        prefix, rev, destinationPrefix, noDestinationPrefix, maxTxnOps, cert, key, cacert, insecureTransport,
        user,
        password,
    ]
}

extension Etcdctl {
    static let makeMirror = Command(
        use: "make-mirror [options] <destination>", short: "Makes a mirror at the destination etcd cluster",
        group: .utility, flags: MirrorFlags.all
    ) { invocation in
        var invocation = invocation
        try invocation.expect(1, "make-mirror takes one destination argument")
        if invocation[MirrorFlags.noDestinationPrefix], !invocation[MirrorFlags.destinationPrefix].isEmpty {
            throw Exit.badArguments(
                "`--dest-prefix` and `--no-dest-prefix` cannot be set at the same time, choose one")
        }
        var (configuration, _) = try await invocation.prepare()
        configuration.timeout = nil  // it waits for either side as long as it runs
        let source = try await Invocation.client(configuration)
        let destination = try await Invocation.client(try destination(invocation, configuration))
        var mirror = Mirror(invocation, from: source, to: destination)
        try await mirror.run()
    }

    private static func destination(
        _ invocation: Invocation, _ source: Configuration
    ) throws -> Configuration {
        var configuration = source
        configuration.endpoints = invocation.text(0).split(separator: ",").map(String.init)
        func file(_ flag: Flag<[UInt8]>) -> String? { invocation[flag].isEmpty ? nil : invocation.text(flag) }
        let tls = Configuration.TLS(
            authorities: file(MirrorFlags.cacert), certificate: file(MirrorFlags.cert),
            key: file(MirrorFlags.key))
        let isPlain = tls.authorities == nil && tls.certificate == nil && tls.key == nil
        configuration.tls = isPlain && invocation[MirrorFlags.insecureTransport] ? nil : tls
        configuration.token = nil
        configuration.credentials = try Invocation.credentials(
            invocation.text(MirrorFlags.user), invocation.text(MirrorFlags.password),
            prompt: "Destination Password: ")
        return configuration
    }
}

/// Copies keys to another cluster, first those that there are, then every change.
private struct Mirror {
    let source: Client
    let destination: Client
    let prefix: [UInt8]
    let newPrefix: [UInt8]
    let operationsMax: Int
    let revision: Int64
    private var operations: [EtcdOperation] = []
    private var bytes = 0
    private let count = Count()
    private let bar = ProgressBar("mirroring", total: 0, unit: .things, isQuiet: isatty(2) == 0)

    /// Below what a server takes in one request (1.5 MiB), with room for keys.
    private static let bytesMax = 1024 * 1024
    private static let pageMax: Int64 = 1000

    init(_ invocation: Invocation, from source: Client, to destination: Client) {
        self.source = source
        self.destination = destination
        prefix = invocation[MirrorFlags.prefix]
        let given = invocation[MirrorFlags.destinationPrefix]
        newPrefix = given.isEmpty && !invocation[MirrorFlags.noDestinationPrefix] ? prefix : given
        operationsMax = Int(max(1, min(invocation[MirrorFlags.maxTxnOps], 1_000_000)))
        revision = invocation[MirrorFlags.rev]
    }

    /// How many writes were copied; a task of its own says it now and then.
    private final class Count: Sendable { let value = Atomic<Int>(0) }

    mutating func run() async throws {
        let (count, source) = (count, source)
        let saying = Task {
            while !Task.isCancelled {
                await source.rest(.seconds(30))
                if !Task.isCancelled { print("\(count.value.load(ordering: .relaxed))") }
            }
        }
        defer { saying.cancel() }
        let start = revision > 0 ? revision : try await copyAll() + 1
        var last: Int64 = 0
        for try await update in try await source.watch(.prefix(Bytes(prefix)), from: start) {
            for event in update.events {
                // What was one transaction is one again, as far as the destination takes it.
                if event.keyValue.modRevision != last { try await flush() }
                last = event.keyValue.modRevision
                let key = Bytes(renamed(event.keyValue.key.array))
                try await add(
                    event.kind == .put ? .put(key, event.keyValue.value) : .delete(.key(key)),
                    key.count + event.keyValue.value.count)
            }
            try await flush()
        }
    }

    /// Copies the keys as they are, and answers at which revision that was.
    private mutating func copyAll() async throws -> Int64 {
        let end = KeyRange.endOfPrefix(prefix)
        var first = prefix.isEmpty ? [0] : prefix
        var revision: Int64 = 0
        while true {
            let range = KeyRange.range(from: Bytes(first), to: Bytes(end))
            let page = try await source.get(range, limit: Self.pageMax, revision: revision)
            if revision == 0 { revision = page.revision }
            for pair in page {
                let key = Bytes(renamed(pair.key.array))
                try await add(.put(key, pair.value), key.count + pair.value.count)
            }
            guard page.more, let last = page.last else { break }
            first = last.key.array + [0]
        }
        try await flush()
        return revision
    }

    private func renamed(_ key: [UInt8]) -> [UInt8] { newPrefix + key.dropFirst(prefix.count) }

    private mutating func add(_ operation: EtcdOperation, _ size: Int) async throws {
        if operations.count == operationsMax || bytes + size > Self.bytesMax { try await flush() }
        operations.append(operation)
        bytes += size
    }

    private mutating func flush() async throws {
        if operations.isEmpty { return }
        try await destination.transaction(then: operations)
        let copied = count.value.add(operations.count, ordering: .relaxed).newValue
        operations.removeAll(keepingCapacity: true)
        bytes = 0
        bar.update(UInt64(copied))
    }
}
