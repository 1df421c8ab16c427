import DaemonConfiguration
import Glibc
import GoFlags
import Journal

/// The `etcd.service` that runs this server, with its drop-ins: the settings that it gives the member,
/// its user, and where it lets the member write. Source: systemd.exec(5).
struct ServiceUnit {
    private typealias Assignment = (name: String, value: String)

    /// An earlier folder wins.
    private static let folders = ["/etc", "/run", "/usr/lib", "/lib"].map { $0 + "/systemd/system/" }

    private let assignments: [Assignment]
    private(set) var environment: [String: String] = [:]
    /// Which files of variables were read, and what is wrong with them.
    private(set) var sources = CheckPoint("flags")

    /// Nil if there is no such unit, or if it is that of another etcd.
    init?() {
        func first(_ name: String) -> [Assignment] {
            Self.folders.compactMap { Self.read($0 + name) }.first ?? []
        }
        let names = Self.folders.flatMap { (try? SystemDisk().list($0 + "etcd.service.d")) ?? [] }
        let dropIns = Set(names).filter { $0.hasSuffix(".conf") }.sorted().map { "etcd.service.d/" + $0 }
        assignments = (["etcd.service"] + dropIns).flatMap(first)
        for (name, value) in list("Environment").compactMap({ Self.assignment($0[...]) }) {
            environment[name] = value
        }
        for setting in values("EnvironmentFile") { readEnvironment(setting) }
        let isShipped = list("Documentation").contains { $0.split(separator: "/").contains("swift-etcd") }
        let runsThisBinary = command.first.map(resolved) == resolved("/proc/self/exe")
        let hasSettings = environment["ETCD_DATA_DIR"] != nil || !sources.isFine
        guard runsThisBinary || isShipped && hasSettings else { return nil }
    }

    /// Reads the files of one `EnvironmentFile=`: a path or a pattern, after `-` if it is optional.
    private mutating func readEnvironment(_ setting: String) {
        for path in Self.matches(of: String(setting.trimmingPrefix("-"))) {
            do throws(StartInputs.FileError) {
                let file = EnvironmentFile(try StartInputs.systemBytes(path))
                environment.merge(file.variables) { _, later in later }
                sources.add(.fact, "etcd.service reads \(path)")
                for mistake in file.mistakes { sources.add(.problem, "\(path), \(mistake)") }
            } catch {
                let reason = unsafe String(cString: strerror(error.number))
                let text = "the check cannot read \(path), which etcd.service names: \(reason)"
                switch error.number {
                case EACCES: sources.add(.problem, text + ". Run the check as root")
                case _ where setting.hasPrefix("-"): sources.add(.warning, text)
                default: sources.add(.problem, text + ". systemd does not start the member without it")
                }
            }
        }
    }

    /// The paths that match, in order, or the pattern itself if there is none.
    private static func matches(of pattern: String) -> [String] {
        // The paths are copied before they are freed.
        var found = unsafe glob_t()
        defer { unsafe globfree(&found) }
        guard unsafe glob(pattern, 0, nil, &found) == 0 else { return [pattern] }
        let paths = unsafe UnsafeBufferPointer(start: found.gl_pathv, count: Int(found.gl_pathc))
        return unsafe paths.compactMap { unsafe $0.map { unsafe String(cString: $0) } }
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

    /// The values of all assignments of a name since the last empty one.
    private func values(_ name: String) -> [String] {
        assignments.filter { $0.name == name }.reduce([]) { $1.value.isEmpty ? [] : $0 + [$1.value] }
    }

    private func list(_ name: String) -> [String] { values(name).flatMap(Self.words) }

    private func paths(_ name: String) -> [String] {
        list(name).map { String($0.drop { "-+".contains($0) }) }
    }

    private static func read(_ path: String) -> [Assignment]? {
        guard let text = try? StartInputs.systemFile(path) else { return nil }
        var lines: [Substring] = []
        for line in text.split(whereSeparator: \.isNewline).map({ $0.drop(while: \.isWhitespace) })
        where !line.hasPrefix("#") && !line.hasPrefix(";") {
            lines.append(lines.last?.last == "\\" ? lines.removeLast().dropLast() + " \(line)" : line)
        }
        return lines.compactMap(assignment).map { ($0.name, resolvingSpecifiers(GoValue.trimmed($0.value))) }
    }

    /// What `%p` and its like stand for in `etcd.service`. Source: systemd.unit(5).
    private static let specifiers: [Character: String] = {
        func line(of path: String) -> String { GoValue.trimmed((try? StartInputs.systemFile(path)) ?? "") }
        let host = line(of: "/proc/sys/kernel/hostname")
        return [
            "n": "etcd.service", "N": "etcd", "p": "etcd", "P": "etcd", "j": "etcd", "J": "etcd", "i": "",
            "I": "",
            "H": host, "l": String(host.prefix { $0 != "." }), "m": line(of: "/etc/machine-id"), "%": "%",
            "E": "/etc", "S": "/var/lib", "L": "/var/log", "C": "/var/cache", "t": "/run", "T": "/tmp",
            "V": "/var/tmp", "h": "/root", "u": "root", "g": "root",
        ]
    }()

    private static func resolvingSpecifiers(_ text: String) -> String {
        var (result, rest) = ("", text[...])
        while let character = rest.popFirst() {
            let meaning = character == "%" ? rest.first.flatMap { specifiers[$0] } : nil
            if meaning != nil { rest.removeFirst() }
            result += meaning ?? String(character)
        }
        return result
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
