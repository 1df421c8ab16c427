import EtcdAPI
import EtcdClient
import FoundationEssentials
import Terminal

enum GetFlags {
    static let consistency = Flag("consistency", Array("l".utf8), "Linearizable(l) or Serializable(s)")
    static let order = Flag(
        "order", [UInt8](), "Order of results; ASCEND or DESCEND (ASCEND by default)")
    static let sortBy = Flag("sort-by", [UInt8](), "Sort target; CREATE, KEY, MODIFY, VALUE, or VERSION")
    static let limit = Flag("limit", Int64(0), "Maximum number of results")
    static let prefix = Flag("prefix", false, "Get keys with matching prefix")
    static let fromKey = Flag(
        "from-key", false, "Get keys that are greater than or equal to the given key using byte compare")
    static let rev = Flag("rev", Int64(0), "Specify the kv revision")
    static let keysOnly = Flag("keys-only", false, "Get only the keys")
    static let countOnly = Flag("count-only", false, "Get only the count")
    static let printValueOnly = Flag(
        "print-value-only", false, "Only write values when using the \"simple\" output format")
    static let minCreateRev = Flag("min-create-rev", Int64(0), "Minimum create revision")
    static let maxCreateRev = Flag("max-create-rev", Int64(0), "Maximum create revision")
    static let minModRev = Flag("min-mod-rev", Int64(0), "Minimum modification revision")
    static let maxModRev = Flag("max-mod-rev", Int64(0), "Maximum modification revision")
    static let stream = Flag(
        "stream", false, "Stream the response in chunks, which needs a server of 3.7 or later")
    static let all: [any AnyFlag] = [
        consistency, order, sortBy, limit, prefix, fromKey, rev, keysOnly, countOnly, printValueOnly,
        minCreateRev, maxCreateRev, minModRev, maxModRev, stream,
    ]
}

extension Etcdctl {
    static let get = Command(
        use: "get [options] <key> [range_end]", short: "Gets the key or a range of keys", group: .kv,
        flags: GetFlags.all + Decoding.flags
    ) { invocation in
        var invocation = invocation
        let request = try RangeRequest(invocation)
        let (client, printer) = try await invocation.connect()
        let isCounting = invocation[GetFlags.countOnly]
        printer.valueOnly = invocation[GetFlags.printValueOnly]
        printer.decoding = try Decoding(invocation, printer)
        let response: RangeResponse =
            try await invocation[GetFlags.stream] ? client.stream(request) : client.ask(.range, request)
        if isCounting, printer.format != .fields {
            throw Exit.badArguments("--count-only is only for `--write-out=fields`")
        }
        if printer.valueOnly, printer.format != .simple {
            throw Exit.badArguments("print-value-only is only for `--write-out=simple`")
        }
        try printer.print(response)
    }
}

extension RangeRequest {
    /// What `get` asks for.
    init(_ invocation: Invocation) throws(Exit) {
        self.init()
        let arguments = invocation.arguments
        let isPrefix = invocation[GetFlags.prefix]
        let isFromKey = invocation[GetFlags.fromKey]
        if arguments.isEmpty {
            throw .badArguments(
                "get command needs one argument as key and an optional argument as range_end")
        }
        if isPrefix, isFromKey {
            throw .badArguments("`--prefix` and `--from-key` cannot be set at the same time, choose one")
        }
        if invocation[GetFlags.keysOnly], invocation[GetFlags.countOnly] {
            throw .badArguments("`--keys-only` and `--count-only` cannot be set at the same time, choose one")
        }
        serializable = try isSerializable(invocation.text(GetFlags.consistency))
        if arguments.count > 1, isPrefix || isFromKey {
            throw .badArguments(
                "too many arguments, only accept one argument when `--prefix` or `--from-key` is set")
        }
        let range = KeyRange(arguments, isPrefix: isPrefix, isFromKey: isFromKey)
        key = Data(range.key)
        rangeEnd = Data(range.end)
        limit = invocation[GetFlags.limit]
        revision = max(0, invocation[GetFlags.rev])
        keysOnly = invocation[GetFlags.keysOnly]
        countOnly = invocation[GetFlags.countOnly]
        try sort(invocation)
        try filter(invocation)
        if invocation[GetFlags.stream], sortOrder != .none || hasRevisionFilter {
            throw Exit(.badFeature, "`--stream` cannot be combined with sorting or revision filters")
        }
    }

    private mutating func sort(_ invocation: Invocation) throws(Exit) {
        let order = invocation.text(GetFlags.order)
        switch order.uppercased() {
        case "ASCEND": sortOrder = .ascend
        case "DESCEND": sortOrder = .descend
        case "": break
        default: throw Exit(.badFeature, "bad sort order \(order)")
        }
        let target = invocation.text(GetFlags.sortBy)
        switch target.uppercased() {
        case "CREATE": sortTarget = .create
        case "KEY", "": sortTarget = .key
        case "MODIFY": sortTarget = .mod
        case "VALUE": sortTarget = .value
        case "VERSION": sortTarget = .version
        default: throw Exit(.badFeature, "bad sort target \(target)")
        }
        // Keys come in ascending order anyway, which costs a server nothing if it is not asked for (clientv3
        // op.go).
        if sortTarget == .key, sortOrder == .ascend { sortOrder = .none }
    }

    private mutating func filter(_ invocation: Invocation) throws(Exit) {
        minCreateRevision = max(0, invocation[GetFlags.minCreateRev])
        maxCreateRevision = max(0, invocation[GetFlags.maxCreateRev])
        minModRevision = max(0, invocation[GetFlags.minModRev])
        maxModRevision = max(0, invocation[GetFlags.maxModRev])
        if maxCreateRevision > 0, minCreateRevision > maxCreateRevision {
            throw Exit(
                .badFeature,
                "getMinCreateRev(=\(minCreateRevision)) > getMaxCreateRev(=\(maxCreateRevision))")
        }
        if maxModRevision > 0, minModRevision > maxModRevision {
            throw Exit(
                .badFeature, "getMinModRev(=\(minModRevision)) > getMaxModRev(=\(maxModRevision))")
        }
    }

    private var hasRevisionFilter: Bool {
        minCreateRevision > 0 || maxCreateRevision > 0 || minModRevision > 0 || maxModRevision > 0
    }
}

/// `--consistency`, of keys or members.
func isSerializable(_ consistency: String) throws(Exit) -> Bool {
    switch consistency {
    case "s": return true
    case "l": return false
    default: throw Exit(.badFeature, "unknown consistency flag \"\(consistency)\"")
    }
}
