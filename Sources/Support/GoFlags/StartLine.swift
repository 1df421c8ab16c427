/// The words after `etcd gateway` or `etcd grpc-proxy`, read as cobra does. Both programs have the one
/// command `start`, and flags may stand before and after it.
package struct StartLine {
    /// How a flag takes its value.
    package enum Kind: Sendable {
        /// It is true when it stands alone.
        case boolean
        /// The last use counts.
        case single
        /// Each use adds items.
        case list
    }

    /// The flags in their order. The value of a list includes the items of its earlier uses.
    package private(set) var flags: [(name: String, value: String)] = []
    /// Words that are neither a flag nor the command, such as the `true` of `--debug true`. etcd ignores
    /// them.
    package private(set) var ignored: [String] = []

    /// The log line for `ignored`.
    package static let ignoredWarning =
        "words that are no flags are ignored; a switch is written --name=false"

    /// Returns nil if the words ask for help. `kind` returns nil for a name that is no flag.
    package init?(_ words: [String], of program: String, kind: @escaping (String) -> Kind?) throws(ValueError)
    {
        if words.isEmpty || words.contains("--help") || words.contains("-h") { return nil }
        var reader = FlagReader<Kind>(words, .flag) { name in
            kind(Self.bare(name)).map { ($0, $0 == .boolean) }
        }
        var arguments: [[UInt8]] = []
        reading: while true {
            let item: FlagReader<Kind>.Item?
            do throws(FlagError) { item = try reader.next() } catch {
                let reason = error.reason == .missingValue ? "flag needs an argument" : "unknown flag"
                throw ValueError("\(reason): --\(Self.bare(error.name))")
            }
            switch item {
            case .flag(let kind, let name, let value):
                add(Self.bare(name), String(decoding: value, as: UTF8.self), kind)
            case .argument(let word): arguments.append(word)
            case .endOfFlags, nil: break reading
            }
        }
        let texts = (arguments + reader.rest).map { String(decoding: $0, as: UTF8.self) }
        if texts.contains("help") { return nil }
        guard let command = texts.first else { throw ValueError("the command is missing: \(program) start") }
        guard command == "start" else {
            throw ValueError("unknown command \"\(command)\" for \"\(program)\"; it has only \"start\"")
        }
        ignored = Array(texts.dropFirst())
    }

    private mutating func add(_ name: String, _ value: String, _ kind: Kind) {
        let earlier = kind == .list ? flags.last { $0.name == name } : nil
        flags.append((name, earlier.map { $0.value + "," + value } ?? value))
    }

    /// Any number of dashes may stand before a name.
    private static func bare(_ name: FlagName) -> String { String(name.description.drop { $0 == "-" }) }
}
