import GoFlags
import Terminal
import Wire

/// A flag, declared once; its value is asked of the `Invocation` that it was given to.
struct Flag<Value: FlagValue>: Sendable {
    let name: String
    let short: Character?
    let initial: Value
    let usage: String
    /// Left out of the help.
    var isHidden = false

    init(_ name: String, short: Character? = nil, _ initial: Value, _ usage: String) {
        self.name = name
        self.short = short
        self.initial = initial
        self.usage = usage
    }

    var hidden: Flag {
        var flag = self
        flag.isHidden = true
        return flag
    }
}

/// A flag whose value is of any kind.
protocol AnyFlag: Sendable {
    var name: String { get }
    var short: Character? { get }
    var usage: String { get }
    var isHidden: Bool { get }
    var typeName: String { get }
    var isSwitch: Bool { get }
    var shownDefault: String? { get }
    func read(_ text: [UInt8], previous: (any FlagValue)?) throws(FlagProblem) -> any FlagValue
}

extension Flag: AnyFlag {
    var typeName: String { Value.typeName }
    var isSwitch: Bool { Value.self == Bool.self }
    var shownDefault: String? { initial.shownDefault }

    func read(_ text: [UInt8], previous: (any FlagValue)?) throws(FlagProblem) -> any FlagValue {
        try Value.read(text, previous: previous as? Value)
    }
}

extension AnyFlag {
    /// `--limit`, or `-w, --write-out`, as messages name it.
    var label: String { (short.map { "-\($0), " } ?? "") + "--\(name)" }
}

/// What the flags of one command line say. Flags and other arguments may stand in any order, as for pflag.
struct FlagParser {
    let flags: [any AnyFlag]
    private(set) var values: [String: any FlagValue] = [:]
    /// Everything that is no flag, in order.
    private(set) var arguments: [[UInt8]] = []
    /// How many of them stood before `--`; nil: there was none.
    private(set) var countBeforeDashes: Int?

    init(_ flags: [any AnyFlag]) { self.flags = flags }

    mutating func parse(_ line: [[UInt8]]) throws(FlagProblem) {
        var reader = FlagReader<any AnyFlag>(line, .pflag) { [flags] name in
            flags.first { name == .long($0.name) || name == $0.short.map(FlagName.letter) }
                .map { ($0, $0.isSwitch) }
        }
        while true {
            let item: FlagReader<any AnyFlag>.Item?
            do throws(FlagError) { item = try reader.next() } catch {
                throw FlagProblem(error.description + advice(for: error))
            }
            switch item {
            case .flag(let flag, _, let value): try set(flag, value)
            case .argument(let argument): arguments.append(argument)
            case .endOfFlags:
                countBeforeDashes = arguments.count
                arguments += reader.rest
                return
            case nil: return
            }
        }
    }

    private mutating func set(_ flag: any AnyFlag, _ value: [UInt8]) throws(FlagProblem) {
        do throws(FlagProblem) {
            values[flag.name] = try flag.read(value, previous: values[flag.name])
        } catch {
            throw FlagProblem(
                "invalid argument \(goQuoted(value)) for \"\(flag.label)\" flag: \(error.description)")
        }
    }

    private func advice(for error: FlagError) -> String {
        guard error.reason == .unknown, case .long(let name) = error.name else { return "" }
        let names = flags.filter { !$0.isHidden || isGlobal($0) }.map(\.name)
        // Any two short names are a few letters apart, so the beginning of a word is the better guess.
        let begun = names.filter { "-\($0)".contains("-\(name)") }
        let near = begun.isEmpty ? nearNames(to: name, among: names) : begun
        return near.isEmpty ? "" : "\n\nDid you mean this?\n" + near.map { "\t--\($0)\n" }.joined()
    }

    private func isGlobal(_ flag: any AnyFlag) -> Bool { GlobalFlags.all.contains { $0.name == flag.name } }
}
