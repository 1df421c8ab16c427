import DaemonConfiguration
import Glibc
import Journal

/// The `etcd.service` that runs this server, with its drop-ins: the settings that it gives the member,
/// its user, and where it lets the member write. Source: systemd.exec(5).
struct ServiceUnit {
    private typealias Assignment = (name: String, value: String)

    /// An earlier folder wins.
    private static let folders = ["/etc", "/run", "/usr/lib", "/lib"].map { $0 + "/systemd/system/" }

    private let assignments: [Assignment]

    /// Nil if there is no such unit, or if it is that of another etcd.
    init?() {
        func first(_ name: String) -> [Assignment] {
            Self.folders.compactMap { Self.read($0 + name) }.first ?? []
        }
        let names = Self.folders.flatMap { (try? SystemDisk().list($0 + "etcd.service.d")) ?? [] }
        let dropIns = Set(names).filter { $0.hasSuffix(".conf") }.sorted().map { "etcd.service.d/" + $0 }
        assignments = (["etcd.service"] + dropIns).flatMap(first)
        let isShipped = list("Documentation").contains { $0.split(separator: "/").contains("swift-etcd") }
        let runsThisBinary = command.first.map(resolved) == resolved("/proc/self/exe")
        guard runsThisBinary || isShipped && environment["ETCD_DATA_DIR"] != nil else { return nil }
    }

    var environment: [String: String] {
        let files = paths("EnvironmentFile").flatMap { Self.read($0) ?? [] }
        let pairs =
            list("Environment").compactMap { Self.assignment($0[...]) }
            + files.map { ($0.name, Self.words($0.value).joined(separator: " ")) }
        return Dictionary(pairs.map { ($0.0, $0.1) }) { _, later in later }
    }

    /// The server's binary and its arguments in `ExecStart`, also if that hands them to a shell with `-c`.
    private var command: [String] {
        var words = list("ExecStart")
        if words.count == 3, words[1] == "-c" {
            words = Self.words(expanded(words[2]))
        } else {
            // systemd splits the value of `$NAME` into words, and not that of `${NAME}`.
            words = words.flatMap {
                $0.hasPrefix("$") && !$0.hasPrefix("${") ? Self.words(expanded($0)) : [expanded($0)]
            }
        }
        return Array(words.drop { !$0.hasSuffix("/etcd") || $0.contains("=") })
    }

    /// Replaces `$NAME` and `${NAME}` by their values.
    private func expanded(_ text: String) -> String {
        let (variables, parts) = (environment, text.split(separator: "$", omittingEmptySubsequences: false))
        return parts.dropFirst().reduce(String(parts[0])) { done, part in
            let name = part.trimmingPrefix("{").prefix { $0.isLetter || $0.isNumber || $0 == "_" }
            let rest = part.dropFirst(name.count + (part.hasPrefix("{") ? 2 : 0))
            return done + (name.isEmpty ? "$\(part)" : "\(variables[String(name)] ?? "")\(rest)")
        }
    }

    var flags: [String] { Array(command.dropFirst()) }
    var workingDirectory: String { paths("WorkingDirectory").last ?? "/" }
    var userName: String { list("User").last ?? "root" }
    var account: Account? {
        Account(userName, group: list("Group").last, moreGroups: list("SupplementaryGroups"))
    }

    /// What a path means to the service.
    func absolute(_ path: String) -> String {
        resolved(path.hasPrefix("/") ? path : workingDirectory + "/" + path)
    }

    /// The line of a drop-in without which the service cannot write to an absolute path without links.
    func lineNeeded(toWrite path: String, in folder: String) -> String? {
        func isBelow(_ folders: [String]) -> Bool {
            folders.contains { path.split(separator: "/").starts(with: resolved($0).split(separator: "/")) }
        }
        if isBelow(paths("BindPaths").compactMap { $0.split(separator: ":").last.map(String.init) }) {
            return nil
        }
        let homes = ["/home", "/root", "/run/user"]
        if isOn("ProtectHome"), isBelow(homes) { return "ProtectHome=no" }
        let managed = [
            ("State", "/var/lib/"), ("Logs", "/var/log/"), ("Cache", "/var/cache/"), ("Runtime", "/run/"),
        ]
        .flatMap { kind, base in list(kind + "Directory").map { base + $0 } }
        let open = paths("ReadWritePaths") + managed + ["/dev", "/proc"]
        if list("ProtectSystem").last != "strict" || isBelow(open) { return nil }
        return isOn("PrivateTmp") && isBelow(["/tmp", "/var/tmp"]) ? nil : "ReadWritePaths=\(folder)"
    }

    private func isOn(_ name: String) -> Bool {
        !["no", "false", "off", "0"].contains(list(name).last ?? "no")
    }

    /// The words of all assignments of a name since the last empty one.
    private func list(_ name: String) -> [String] {
        assignments.filter { $0.name == name }.reduce([]) {
            $1.value.isEmpty ? [] : $0 + Self.words($1.value)
        }
    }

    private func paths(_ name: String) -> [String] {
        list(name).map { String($0.drop { "-+".contains($0) }) }
    }

    private static func read(_ path: String) -> [Assignment]? {
        guard let text = try? StartInputs.systemFile(path) else { return nil }
        var lines: [Substring] = []
        for line in text.split(whereSeparator: \.isNewline).map({ $0.drop(while: \.isWhitespace) })
        where !line.hasPrefix("#") && !line.hasPrefix(";") {
            lines.append(lines.last?.last == "\\" ? lines.removeLast().dropLast() + line : line)
        }
        return lines.compactMap(assignment)
    }

    private static func assignment(_ line: Substring) -> Assignment? {
        guard let equals = line.firstIndex(of: "=") else { return nil }
        return (String(line[..<equals].prefix { $0 != " " }), String(line[equals...].dropFirst()))
    }

    /// Splits at the spaces that are neither quoted nor escaped.
    private static func words(_ text: String) -> [String] {
        var (words, rest) = ([""], text[...])
        var quote: Character?
        while let character = rest.popFirst() {
            switch character {
            case "\\" where quote != "'": words[words.count - 1].append(rest.popFirst() ?? character)
            case _ where character == quote: quote = nil
            case "\"" where quote == nil, "'" where quote == nil: quote = character
            case _ where character.isWhitespace && quote == nil: words.append("")
            default: words[words.count - 1].append(character)
            }
        }
        return words.filter { !$0.isEmpty }
    }
}

/// The absolute path without links. Its end need not exist.
func resolved(_ path: String) -> String {
    if let real = unsafe realpath(path, nil) {
        defer { unsafe free(real) }
        return unsafe String(cString: real)
    }
    let above = parent(of: path)
    guard above != path, let name = path.split(separator: "/").last else { return path }
    return (above == "/" ? "" : resolved(above)) + "/" + name
}
