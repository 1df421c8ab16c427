import Glibc
import GoFlags
import Wire
import YAML

/// The YAML (or JSON) file of `--config-file`: keys are flag names, some inside the maps
/// `client-transport-security`, `peer-transport-security`, `socket-options` and `discovery-config`.
///
/// Durations are integers in nanoseconds, as in etcd. A key without a value keeps the default. Unknown
/// keys are ignored, as in etcd, but named in a warning.
///
/// etcd converts the file to JSON and gives that to Go's encoding/json. So the case of a key does not matter,
/// and a key may be given twice.
enum ConfigurationFile {
    static func read(
        _ path: String, _ inputs: StartInputs, _ notices: inout [ConfigurationNotice]
    ) throws(ConfigurationFailure) -> CollectedSettings {
        let text: String
        do throws(StartInputs.FileError) {
            text = try inputs.readFile(path)
        } catch {
            throw .invalid("open \(path): \(reason(error.number))")
        }
        var collected = CollectedSettings()
        collected.isFromFile = true
        var unused = UnusedKeys()
        do throws(ConfigurationFailure) {
            if let root = try compose(text) { try walk(root, [], into: &collected, &unused) }
        } catch {
            var failure = error
            if failure.logTitle != nil, let hint = oddSpace(in: text) { failure.message += "; " + hint }
            throw failure
        }
        if !unused.unknown.isEmpty {
            var notice = ConfigurationNotice.warning(
                "configuration file has unknown keys, ignored",
                ("path", path), ("keys", unused.unknown.joined(separator: ",")))
            if let hint = oddSpace(in: text) { notice.fields.append(.init(name: "hint", value: hint)) }
            notices.append(notice)
        }
        if !unused.replaced.isEmpty {
            notices.append(
                .warning(
                    "configuration file gives keys more than once; these values are ignored",
                    ("path", path), ("keys", unused.replaced.joined(separator: ","))))
        }
        notices.append(
            .info(
                "loaded server configuration, other configuration command line flags and environment "
                    + "variables will be ignored if provided", ("path", path)))
        return collected
    }

    private struct UnusedKeys {
        var unknown: [String] = []
        /// With their lines.
        var replaced: [String] = []
    }

    /// Names the first character that looks like a space and is none to YAML, in a key or right after one.
    /// Such characters come with text that was copied from a web page.
    private static func oddSpace(in text: String) -> String? {
        let lines = text.split(omittingEmptySubsequences: false, whereSeparator: \.isNewline)
        for (number, line) in zip(1..., lines) {
            let scalars = line.unicodeScalars.prefix { $0 != "#" }
            let key = scalars.prefix(scalars.prefix { $0 != ":" }.count + 2)
            guard
                let odd = key.first(where: { !$0.isASCII && ($0.properties.isWhitespace || $0 == "\u{200b}") }
                )
            else { continue }
            return "line \(number) has a no-break or other special space "
                + "(U+\(hexText(odd.value, width: 4).uppercased())): replace it by a plain one"
        }
        return nil
    }

    private static func compose(_ text: String) throws(ConfigurationFailure) -> YAMLNode? {
        do throws(YAMLFailure) {
            return try YAMLComposer.compose(text)
        } catch {
            throw .invalid("error converting YAML to JSON: yaml: \(error.text)")
        }
    }

    /// Lower case, as Go prints an errno.
    private static func reason(_ number: Int32) -> String {
        let text = unsafe String(cString: strerror(number))
        return text.prefix(1).lowercased() + text.dropFirst()
    }

    /// Every path of keys that leads to a flag, joined by `/`.
    private static let flags: [String: Flag] = {
        var table: [String: Flag] = [:]
        for flag in FlagTable.all where !flag.fileKeys.isEmpty {
            table[flag.fileKeys.joined(separator: "/")] = flag
            for name in flag.names.dropFirst() where flag.fileKeys == [flag.name] { table[name] = flag }
        }
        // The key of etcd 3.5 is not the name of its flag.
        table["experimental-snapshot-catch-up-entries"] = table["snapshot-catchup-entries"]
        return table
    }()

    /// The maps: every proper prefix of those paths.
    private static let maps: Set<String> = Set(
        FlagTable.all.flatMap { flag in
            (1..<max(1, flag.fileKeys.count)).map { flag.fileKeys[..<$0].joined(separator: "/") }
        })

    private static func walk(
        _ node: YAMLNode, _ path: [String], into collected: inout CollectedSettings,
        _ unused: inout UnusedKeys
    ) throws(ConfigurationFailure) {
        guard case .mapping(let entries, _) = node else {
            if node.kind == "null" { return }
            var failure = mismatch(node, path.joined(separator: "."), "embed.configYAML")
            failure.message += ": `key: value` is expected, with a space after the colon"
            throw failure
        }
        let last = Dictionary(zip(entries.map(\.key), entries.indices)) { $1 }
        var spellings: [String: [YAMLNode.Entry]] = [:]
        var order: [String] = []
        for (index, entry) in entries.enumerated() {
            let key = entry.key.lowercased()
            guard last[entry.key] == index else {
                unused.replaced.append("\((path + [key]).joined(separator: ".")) (line \(entry.value.line))")
                continue
            }
            if spellings[key] == nil { order.append(key) }
            spellings[key, default: []].append(entry)
        }
        for key in order {
            let keys = path + [key]
            // The JSON has its keys sorted, so `name` is read after `Name`, wherever they stand.
            for entry in spellings[key, default: []].sorted(by: { $0.key < $1.key }) {
                if let flag = flags[keys.joined(separator: "/")] {
                    try store(entry.value, flag, keys.joined(separator: "."), into: &collected)
                } else if maps.contains(keys.joined(separator: "/")) {
                    try walk(entry.value, keys, into: &collected, &unused)
                } else {
                    unused.unknown.append((path + [entry.key]).joined(separator: "."))
                }
            }
        }
    }

    private static func store(
        _ node: YAMLNode, _ flag: Flag, _ key: String, into collected: inout CollectedSettings
    ) throws(ConfigurationFailure) {
        if node.kind == "null" { return }
        if case .strings(let path) = flag.target, case .sequence(let elements, _) = node {
            // An element may contain a comma, as the common name `Example, Inc.` does.
            collected.settings[keyPath: path] = try texts(elements, key)
            collected.given.insert(flag.name)
            return
        }
        guard let word = try word(node, flag, key) else { return }
        do throws(ValueError) {
            try flag.set(word, in: &collected.settings)
        } catch {
            switch flag.target {
            case .urls, .urlsOrNone:
                throw ConfigurationFailure(
                    message: "unexpected error setting up \(flag.name): \(error.text)\n", exitCode: 1)
            case .choice where flag.name == "initial-cluster-state":
                throw .invalid("unexpected clusterState \(goQuoted(word))")
            default:
                throw .invalid("invalid value \(goQuoted(word)) for \(key): \(error.text)")
            }
        }
        collected.given.insert(flag.name)
    }

    /// The value as the flag's word; nil: keep the default.
    private static func word(_ node: YAMLNode, _ flag: Flag, _ key: String) throws(ConfigurationFailure)
        -> String?
    {
        switch flag.target {
        case .string: return try text(node, key)
        case .choice(_, let words) where words.contains(node.text?.lowercased() ?? ""):
            return node.text?.lowercased()
        case .choice, .urls, .urlsOrNone, .features:
            let text = try text(node, key)
            return text.isEmpty ? nil : text
        case .boolean:
            guard case .scalar(let scalar) = node, node.kind == "bool", let value = scalar.boolean else {
                throw mismatch(node, key, "bool")
            }
            return String(value)
        case .duration: return try number(node, key, as: Int64.self, "time.Duration") + "ns"
        case .unsigned, .milliseconds, .seconds: return try number(node, key, as: UInt.self, "uint")
        case .unsigned32: return try number(node, key, as: UInt32.self, "uint32")
        case .integer: return try number(node, key, as: Int64.self, "int64")
        case .strings, .origins:
            guard case .sequence(let elements, _) = node else { return try text(node, key, "[]string") }
            return try texts(elements, key).joined(separator: ",")
        case .ignored: return ""
        }
    }

    /// A scalar as it is written, also where YAML takes it for a number or a boolean.
    private static func text(
        _ node: YAMLNode, _ key: String, _ type: String = "string"
    ) throws(ConfigurationFailure) -> String {
        guard let text = node.text else { throw mismatch(node, key, type) }
        return text
    }

    /// The elements of a list that are not empty, each once.
    private static func texts(_ elements: [YAMLNode], _ key: String) throws(ConfigurationFailure) -> [String]
    {
        var seen: Set<String> = [""]
        var texts: [String] = []
        for element in elements where element.kind != "null" {
            let text = GoValue.trimmed(try text(element, key))
            if seen.insert(text).inserted { texts.append(text) }
        }
        return texts
    }

    /// The decimal digits of a number that `Number` can hold. It may stand in quotes, as templates write it.
    private static func number<Number: FixedWidthInteger>(
        _ node: YAMLNode, _ key: String, as: Number.Type, _ type: String
    ) throws(ConfigurationFailure) -> String {
        guard case .scalar(let scalar) = node, let digits = scalar.number else {
            throw mismatch(node, key, type)
        }
        guard Number(digits) != nil else { throw mismatch(node, key, type, found: "number \(digits)") }
        return digits
    }

    /// The words of Go's encoding/json, followed by the line.
    private static func mismatch(
        _ node: YAMLNode, _ key: String, _ type: String, found: String? = nil
    ) -> ConfigurationFailure {
        let place = key.isEmpty ? "Go value" : "Go struct field configYAML.\(key)"
        return .invalid(
            "error unmarshaling JSON: while decoding JSON: json: cannot unmarshal \(found ?? node.kind) into "
                + "\(place) of type \(type) (line \(node.line))")
    }
}
