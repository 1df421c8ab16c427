import Glibc
import GoFlags
import Terminal
import Wire

/// One run of a command: what the line and the environment say.
struct Invocation {
    let path: CommandPath
    /// What is neither a flag nor the command's name; any bytes.
    let arguments: [[UInt8]]
    /// How many of them stood before `--`; nil: there was none.
    let countBeforeDashes: Int?
    private var values: [String: any FlagValue]

    /// Reads what follows the command's name, and the variables of the flags that it shares with others.
    init(_ path: CommandPath, _ line: [[UInt8]]) throws(Exit) {
        var parser = FlagParser(path.flags)
        do throws(FlagProblem) { try parser.parse(line) } catch {
            throw Exit(.error, error.description + "\n" + HelpPage(path: path).usage)
        }
        self.path = path
        arguments = parser.arguments
        countBeforeDashes = parser.countBeforeDashes
        values = parser.values
    }

    subscript<Value>(_ flag: Flag<Value>) -> Value { values[flag.name] as? Value ?? flag.initial }

    func text(_ flag: Flag<[UInt8]>) -> String { String(decoding: self[flag], as: UTF8.self) }

    func isGiven(_ flag: any AnyFlag) -> Bool { values[flag.name] != nil }

    /// Throws where there are more or fewer arguments.
    func expect(_ count: Int, _ complaint: String) throws(Exit) {
        if arguments.count != count { throw .badArguments(complaint) }
    }

    /// An argument as a text, for names that are one.
    func text(_ place: Int) -> String { String(decoding: arguments[place], as: UTF8.self) }

    // Variables: ETCDCTL_ and the flag's name.

    private static let prefix = "ETCDCTL_"
    /// Variables that are no flags.
    private static let others = ["ETCDCTL_API", "ETCDCTL_WATCH_KEY", "ETCDCTL_WATCH_RANGE_END"]

    /// Gives the flags that the line leaves out what the environment has for them (pkg/flags/flag.go). Not
    /// before the command's own arguments are known to be good.
    mutating func readEnvironment() throws(Exit) {
        let shared = path.commands.dropLast().flatMap(\.sharedFlags)
        var names = Set(Self.others)
        for flag in shared {
            let name = Self.variable(flag)
            names.insert(name)
            guard let text = environmentValue(name), !text.isEmpty else { continue }
            if values[flag.name] != nil {
                throw Exit(
                    .error,
                    "conflicting environment variable \(name) is shadowed by corresponding command-line flag "
                        + "--\(flag.name) (either unset environment variable or disable flag)")
            }
            do throws(FlagProblem) { values[flag.name] = try flag.read(text, previous: nil) } catch {
                report("warning: \(name) is ignored: \(error.description)")
            }
        }
        for name in environmentNames() where name.hasPrefix(Self.prefix) && !names.contains(name) {
            let near = nearName(to: name, among: names.sorted()).map { "; did you mean \($0)?" } ?? ""
            report("warning: unrecognized environment variable \(name)\(near)")
        }
    }

    private static func variable(_ flag: any AnyFlag) -> String {
        prefix + flag.name.uppercased().split(separator: "-").joined(separator: "_")
    }
}

/// The bytes of a variable; nil where it is not set.
func environmentValue(_ name: String) -> [UInt8]? {
    // The C string is copied before anybody could change the environment: nobody here does.
    guard let value = unsafe getenv(name) else { return nil }
    return unsafe Array(UnsafeRawBufferPointer(start: value, count: strlen(value)))
}

private func environmentNames() -> [String] {
    var names: [String] = []
    var place = 0
    // environ ends with a null pointer.
    while let entry = unsafe environ[place] {
        names.append(unsafe String(String(cString: entry).prefix { $0 != "=" }))
        place += 1
    }
    return names
}
