import EtcdAPI
import EtcdClient
import FoundationEssentials
import Terminal
import Wire

extension Etcdctl {
    private static let interactive = Flag(
        "interactive", short: "i", false, "Input transaction in interactive mode")

    static let transaction = Command(
        use: "txn [options]", short: "Txn processes all the requests in one transaction",
        long: """
            Txn reads multiple etcd requests from standard input and applies them as a single atomic
            transaction.

            A transaction consists of three components:
            1) a list of conditions,
            2) a list of requests to apply if all the conditions are true,
            3) a list of requests to apply if any condition is false.

            Example interactive stdin usage:

            ---
            etcdctl txn -i
            # compares:
            mod("key1") > "0"

            # success requests (get, put, delete):
            put key1 "overwrote-key1"

            # failure requests (get, put, delete):
            put key1 "created-key1"
            put key2 "some extra key"
            ---

            Refer to https://github.com/etcd-io/etcd/blob/main/etcdctl/README.md#txn-options.
            """,
        group: .kv, flags: [interactive]
    ) { invocation in
        var invocation = invocation
        if !invocation.arguments.isEmpty {
            throw Exit.badArguments("txn command does not accept argument")
        }
        let (client, printer) = try await invocation.connect()
        let prompt = { (text: String) in
            guard invocation[interactive] else { return }
            printer.line(text)
            printer.output.flush()
        }
        var request = TxnRequest()
        prompt("compares:")
        request.compare = try TransactionText.lines(TransactionText.comparison)
        prompt("success requests (get, put, del):")
        request.success = try TransactionText.lines(TransactionText.operation)
        prompt("failure requests (get, put, del):")
        request.failure = try TransactionText.lines(TransactionText.operation)
        let response: TxnResponse = try await client.ask(.txn, request)
        try printer.print(response)
    }
}

/// The language in which transactions are typed: lists of lines, each ended by an empty line.
enum TransactionText {
    static func lines<Part>(_ read: ([UInt8]) throws(Exit) -> Part) throws(Exit) -> [Part] {
        var parts: [Part] = []
        while true {
            guard let line = Input.line() else { throw Exit(.invalidInput, "EOF") }
            let text = trimmed(line)
            if text.isEmpty { return parts }
            parts.append(try read(text))
        }
    }

    private static func isBlank(_ byte: UInt8) -> Bool { byte == 0x20 || (9...13).contains(byte) }

    private static func trimmed(_ line: [UInt8]) -> [UInt8] {
        let start = line.firstIndex { !isBlank($0) } ?? line.endIndex
        let end = line.lastIndex { !isBlank($0) } ?? line.startIndex
        return start < line.endIndex ? Array(line[start...end]) : []
    }

    /// `version("key") = "1"`
    static func comparison(_ line: [UInt8]) throws(Exit) -> Compare {
        let shown = String(decoding: line, as: UTF8.self)
        guard let opening = line.firstIndex(of: UInt8(ascii: "(")) else {
            throw Exit(.invalidInput, "malformed comparison: \(shown)")
        }
        let target = String(decoding: line[..<opening], as: UTF8.self)
        var rest = line[(opening + 1)...]
        let key = takeGoQuoted(&rest)
        var (relation, operand) = ("", [UInt8]?.none)
        if key != nil, rest.popFirst() == UInt8(ascii: ")") {
            rest = rest.drop(while: isBlank)
            relation = String(decoding: rest.prefix { !isBlank($0) }, as: UTF8.self)
            rest = rest.drop { !isBlank($0) }.drop(while: isBlank)
            operand = takeGoQuoted(&rest)
        }
        guard let key, let operand else {
            throw Exit(
                .invalidInput,
                "malformed comparison: \(shown); got \(target)(\(goQuoted(key ?? []))) \(relation) \"\"")
        }
        var compare = Compare()
        compare.key = Data(key)
        switch relation {
        case "=": compare.result = .equal
        case "!=": compare.result = .notEqual
        case "<": compare.result = .less
        case ">": compare.result = .greater
        default:
            throw Exit(.invalidInput, "malformed comparison: \(shown) (unknown operator \(relation))")
        }
        try compare.read(target, operand, line: shown)
        return compare
    }

    /// `put key "value" --lease=1f`
    static func operation(_ line: [UInt8]) throws(Exit) -> RequestOp {
        let words = try words(line)
        let shown = String(decoding: line, as: UTF8.self)
        if words.count < 2 { throw Exit(.invalidInput, "invalid txn compare request: \(shown)") }
        let commands = Command(use: "", short: "", commands: [Etcdctl.put, Etcdctl.get, Etcdctl.delete])
        let invocation: Invocation
        do throws(Exit) {
            let (path, rest) = try CommandPath.find(commands, words)
            invocation = try Invocation(path, rest)
        } catch {
            throw Exit(.invalidInput, "invalid txn request: \(shown)")
        }
        var operation = RequestOp()
        switch invocation.path.command.name {
        case "put": operation.requestPut = try PutRequest(invocation) { nil }
        case "get": operation.requestRange = try RangeRequest(invocation)
        default: operation.requestDeleteRange = try DeleteRangeRequest(invocation)
        }
        return operation
    }

    /// The words of a line as a shell would part them: in double quotes with Go's escapes, in single ones as
    /// they are.
    static func words(_ line: [UInt8]) throws(Exit) -> [[UInt8]] {
        var words: [[UInt8]] = []
        var rest = line[...].drop(while: isBlank)
        while let first = rest.first {
            if first == UInt8(ascii: "\"") {
                guard let word = takeGoQuoted(&rest) else { throw Exit(.invalidInput, "invalid syntax") }
                words.append(word)
            } else if first == UInt8(ascii: "'"), let end = rest.dropFirst().firstIndex(of: first) {
                words.append(Array(rest[(rest.startIndex + 1)..<end]))
                rest = rest[(end + 1)...]
            } else {
                words.append(Array(rest.prefix { !isBlank($0) }))
                rest = rest.drop { !isBlank($0) }
            }
            rest = rest.drop(while: isBlank)
        }
        return words
    }
}

extension Compare {
    fileprivate mutating func read(_ name: String, _ operand: [UInt8], line: String) throws(Exit) {
        let text = String(decoding: operand, as: UTF8.self)
        func number(_ radix: Int = 10) throws(Exit) -> Int64 {
            if let number = Int64(text, radix: radix) { return number }
            throw Exit(.invalidInput, "invalid txn compare request: \(line)")
        }
        switch name {
        case "ver", "version":
            target = .version
            version = try number()
        case "c", "create":
            target = .create
            createRevision = try number()
        case "m", "mod":
            target = .mod
            modRevision = try number()
        case "val", "value":
            target = .value
            value = Data(operand)
        case "lease":
            target = .lease
            lease = try number(16)
        default: throw Exit(.invalidInput, "malformed comparison: \(line) (unknown target \(name))")
        }
    }
}
