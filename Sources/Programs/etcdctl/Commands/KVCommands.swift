import EtcdAPI
import EtcdClient
import FoundationEssentials
import Glibc
import Terminal
import Wire

enum PutFlags {
    static let lease = Flag("lease", Array("0".utf8), "lease ID (in hexadecimal) to attach to the key")
    static let prevKV = Flag("prev-kv", false, "return the previous key-value pair before modification")
    static let ignoreValue = Flag("ignore-value", false, "updates the key using its current value")
    static let ignoreLease = Flag("ignore-lease", false, "updates the key using its current lease")
}

extension Etcdctl {
    static let put = Command(
        use: "put [options] <key> <value> (<value> can also be given from stdin)",
        short: "Puts the given key into the store",
        long: """
            Puts the given key into the store.

            When <value> begins with '-', <value> is interpreted as a flag.
            Insert '--' for workaround:

            $ put <key> -- <value>
            $ put -- <key> <value>

            If <value> isn't given as a command line argument and '--ignore-value' is not specified,
            this command tries to read the value from standard input.

            If <lease> isn't given as a command line argument and '--ignore-lease' is not specified,
            this command tries to read the value from standard input.

            For example,
            $ cat file | put <key>
            will store the content of the file to <key>.
            """,
        group: .kv,
        flags: [PutFlags.lease, PutFlags.prevKV, PutFlags.ignoreValue, PutFlags.ignoreLease]
    ) { invocation in
        var invocation = invocation
        let request = try PutRequest(invocation) { Input.rest() }
        let (client, printer) = try await invocation.connect()
        let response: PutResponse = try await client.ask(.put, request)
        try printer.print(response)
    }

    static let delete = Command(
        use: "del [options] <key> [range_end]",
        short: "Removes the specified key or range of keys [key, range_end)", group: .kv,
        flags: DeleteFlags.all
    ) { invocation in
        var invocation = invocation
        let request = try DeleteRangeRequest(invocation)
        let (client, printer) = try await invocation.connect()
        let response: DeleteRangeResponse = try await client.ask(.deleteRange, request)
        try printer.print(response)
    }

    private static let physical = Flag(
        "physical", false,
        "'true' to wait for compaction to physically remove all old revisions")

    static let compaction = Command(
        use: "compaction [options] <revision>", short: "Compacts the event history in etcd", group: .kv,
        aliases: ["compact"], flags: [physical]
    ) { invocation in
        var invocation = invocation
        guard invocation.arguments.count == 1 else {
            throw Exit.badArguments("compaction command needs 1 argument")
        }
        let revision: Int64
        do throws(FlagProblem) { revision = try Int64.decimal(invocation.arguments[0]) } catch {
            throw Exit(.error, error.description)
        }
        var request = CompactionRequest()
        request.revision = revision
        request.physical = invocation[physical]
        let (client, _) = try await invocation.connect()
        let _: CompactionResponse = try await client.ask(.compact, request)
        Output.standard().line("compacted revision \(revision)")
    }
}

enum DeleteFlags {
    static let prefix = Flag("prefix", false, "delete keys with matching prefix")
    static let prevKV = Flag("prev-kv", false, "return deleted key-value pairs")
    static let fromKey = Flag(
        "from-key", false, "delete keys that are greater than or equal to the given key using byte compare")
    static let range = Flag("range", false, "delete range of keys")
    static let all: [any AnyFlag] = [prefix, prevKV, fromKey, range]
}

extension PutRequest {
    /// What `put` asks for; `input` is read where the value is not among the arguments.
    init(_ invocation: Invocation, input: () -> [UInt8]?) throws(Exit) {
        self.init()
        let arguments = invocation.arguments
        let needs = "put command needs 1 argument and input from stdin or 2 arguments"
        guard let key = arguments.first else { throw .badArguments(needs) }
        ignoreValue = invocation[PutFlags.ignoreValue]
        ignoreLease = invocation[PutFlags.ignoreLease]
        if ignoreValue, arguments.count > 1 {
            throw .badArguments("put command needs only 1 argument when 'ignore-value' is set")
        }
        self.key = Data(key)
        if !ignoreValue {
            guard let value = arguments.count > 1 ? arguments[1] : input() else { throw .badArguments(needs) }
            self.value = Data(value)
        }
        let lease = try leaseNumber(invocation[PutFlags.lease], "bad lease ID (%), expecting ID in Hex")
        if !ignoreLease { self.lease = lease }
        prevKv = invocation[PutFlags.prevKV]
    }
}

extension DeleteRangeRequest {
    init(_ invocation: Invocation) throws(Exit) {
        self.init()
        let arguments = invocation.arguments
        guard (1...2).contains(arguments.count) else {
            throw .badArguments(
                "del command needs one argument as key and an optional argument as range_end")
        }
        let isPrefix = invocation[DeleteFlags.prefix]
        let isFromKey = invocation[DeleteFlags.fromKey]
        if isPrefix, isFromKey {
            throw .badArguments(
                "`--prefix` and `--from-key` cannot be set at the same time, choose one")
        }
        prevKv = invocation[DeleteFlags.prevKV]
        if arguments.count > 1, isPrefix || isFromKey {
            throw .badArguments(
                "too many arguments, only accept one argument when `--prefix` or `--from-key` is set")
        }
        // The second key may be the rest of one that lacks its quotes. Source: `getDelOp` in etcd 3.7's
        // etcdctl/ctlv3/command/del_command.go, which `txn` uses too.
        if arguments.count > 1, !invocation[DeleteFlags.range] {
            report(
                "Warning: Keys between \(goQuoted(arguments[0])) and \(goQuoted(arguments[1])) will be "
                    + "deleted. Please interrupt the command within next 2 seconds to cancel. "
                    + "You can provide `--range` flag to avoid the delay.")
            _ = poll(nil, 0, 2000)
        }
        let range = KeyRange(arguments, isPrefix: isPrefix, isFromKey: isFromKey)
        key = Data(range.key)
        rangeEnd = Data(range.end)
    }
}
