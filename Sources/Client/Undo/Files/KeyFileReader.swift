import Wire
import YAML

/// Fills a `KeyFile` from the events of its text.
struct KeyFileReader {
    private static let foreign = YAMLFailure(
        line: 1,
        reason:
            "this is no file of etcdctl export, which has the keys below a line `keys:`, and plain spaces "
            + "behind its colons")

    private let events: any DocumentEvents
    private let isJSON: Bool
    private let progress: () -> Void
    /// Of `etcdctl get`, which prints one document for each call: the keys that were read, whether one had a
    /// value, and the most that a call has counted.
    private var listed = (count: 0, hasValues: false, total: 0)

    init(_ text: SavedText, progress: @escaping () -> Void) throws(YAMLFailure) {
        guard let start = try text.skipToDocument() else { throw Self.foreign }
        isJSON = start.kind == .json
        // Otherwise the foreign line may be a prefix that was mistyped.
        if !isJSON, start.followsForeignLine, try !text.peek(7).elementsEqual("prefix:".utf8) {
            throw Self.foreign
        }
        (events, self.progress) = (isJSON ? JSONDocuments(text) : YAMLDocument(text), progress)
    }

    mutating func read(into file: inout KeyFile) throws {
        _ = try events.next()
        var origin: KeyFile.Origin?
        file.isComplete = true
        while case let start = try events.next(), case .documentStart = start.kind {
            let second = start.failure("a second document begins; keep one")
            if !isJSON, origin != nil { throw second }
            if let found = try readDocument(into: &file) {
                guard origin == nil || origin == found && found != .export else { throw second }
                origin = found
            }
            if case .documentEnd(isExplicit: false) = try events.next().kind { file.isComplete = false }
        }
        guard let origin else { throw Self.foreign }
        file.origin = origin
        if listed.count < listed.total { file.isComplete = false }
        // etcdctl leaves out an empty value, so only a file that has none at all can be told to lack them.
        if origin == .get, max(listed.count, listed.total) > 0, !listed.hasValues {
            throw YAMLFailure(
                line: 1,
                reason: "this file has no values, as with --keys-only or --count-only; for empty ones write "
                    + #""value": """#)
        }
    }

    /// Returns nil for a line of the log of etcd's client.
    private mutating func readDocument(into file: inout KeyFile) throws -> KeyFile.Origin? {
        let start = try events.next()
        if case .sequenceStart = start.kind, isJSON {
            try readPairs(of: .consul, into: &file)
            return .consul
        }
        guard case .mappingStart = start.kind else { throw Self.foreign }
        var (fields, prefix) = (Set<String>(), nil as YAMLScalar?)
        while let field = try nextField() {
            guard fields.insert(field.text).inserted else {
                throw field.failure("`\(field.text):` stands twice")
            }
            switch field.text {
            case "prefix": prefix = try nextScalar()
            case "ignore": try readIgnored(into: &file)
            case "keys": try readKeys(into: &file)
            case "kvs": if try beginsList("kvs") { try readPairs(of: .get, into: &file) }
            case "more": if try nextScalar().text == "true" { file.isComplete = false }
            case "count": listed.total = max(listed.total, Int(try nextScalar().text) ?? 0)
            case "header": _ = try nextObject(after: events.next())
            case _ where isJSON && fields.contains("level"): _ = try nextScalar()
            default: throw field.failure("\(goQuoted(field.text)) is no field; indent a key below `keys:`")
            }
        }
        if fields.contains("level") { return nil }
        let isOfGet = fields.contains("kvs") || fields.contains("header")
        if fields.contains("keys") == isOfGet || isOfGet && fields.contains("ignore") { throw Self.foreign }
        file.prefix = try prefix.map { try isOfGet ? $0.base64("the prefix") : $0.bytes() } ?? file.prefix
        return isOfGet ? .get : .export
    }

    /// Returns false if nothing stands there.
    private func beginsList(_ name: String) throws(YAMLFailure) -> Bool {
        let start = try events.next()
        if start.isNothing { return false }
        guard case .sequenceStart = start.kind else { throw start.failure("`\(name)` has to be a list") }
        return true
    }

    private func readIgnored(into file: inout KeyFile) throws(YAMLFailure) {
        guard try beginsList("ignore") else { return }
        while true {
            let event = try events.next()
            if case .sequenceEnd = event.kind { return }
            file.ignored.add(try event.text().bytes())
        }
    }

    private func readKeys(into file: inout KeyFile) throws {
        let start = try events.next()
        if start.isNothing { return }
        guard case .mappingStart = start.kind else {
            throw start.failure("write each key as `name: value`, with a plain space")
        }
        while let key = try nextField() {
            try file.add(key.bytes(), nextScalar().bytes(), line: key.line)
            progress()
        }
    }

    /// Reads the rest of a list of objects.
    private mutating func readPairs(of origin: KeyFile.Origin, into file: inout KeyFile) throws {
        while true {
            let event = try events.next()
            if case .sequenceEnd = event.kind { return }
            let fields = try nextObject(after: event)
            guard let named = fields["key"] else { throw event.failure("`key` is missing") }
            let key = try origin == .get ? named.base64("a key") : named.bytes()
            let value = try fields["value"]?.base64("the value of \(goQuoted(key))")
            (listed.count, listed.hasValues) = (listed.count + 1, listed.hasValues || value != nil)
            if fields["flags"].map(\.text) ?? "0" != "0" { file.flaggedCount += 1 }
            let lease = fields["lease"].map { Int64($0.text) ?? -1 } ?? 0
            try file.add(key, value ?? [], lease: lease, line: event.line)
            progress()
        }
    }

    /// The names are in lower case, because Consul's HTTP API has capitals. It leaves out what is `null`.
    private func nextObject(after start: YAMLEvent) throws(YAMLFailure) -> [String: YAMLScalar] {
        guard case .mappingStart = start.kind else { throw start.failure("an object has to stand here") }
        var fields: [String: YAMLScalar] = [:]
        while let field = try nextField() {
            let event = try events.next()
            fields[field.text.lowercased()] = event.isNothing ? nil : try event.text()
        }
        return fields
    }

    /// Returns the next key of a map, or nil at its end.
    private func nextField() throws(YAMLFailure) -> YAMLScalar? {
        let event = try events.next()
        if case .mappingEnd = event.kind { return nil }
        return try event.text()
    }

    private func nextScalar() throws(YAMLFailure) -> YAMLScalar { try events.next().text() }
}

extension YAMLEvent {
    fileprivate var isNothing: Bool {
        if case .scalar(let scalar, nil) = kind {
            scalar.isPlain && ["", "null"].contains(scalar.text)
        } else {
            false
        }
    }

    /// A password such as `&x` or `!x` is YAML for an empty text, so anchors and tags are refused.
    fileprivate func text() throws(YAMLFailure) -> YAMLScalar {
        switch kind {
        case .scalar(let scalar, nil)
        where [nil, "tag:yaml.org,2002:str", "tag:yaml.org,2002:binary"].contains(scalar.tag):
            return scalar
        case .scalar, .alias: throw failure("a text that begins with &, * or ! has to be in quotes")
        default: throw failure("a value is a list or a map; put it in quotes, or write each key in full")
        }
    }
}

extension YAMLScalar {
    fileprivate func failure(_ reason: String) -> YAMLFailure { YAMLFailure(line: line, reason: reason) }

    fileprivate func base64(_ subject: @autoclosure () -> String) throws(YAMLFailure) -> [UInt8] {
        guard !isPlain, let bytes = [UInt8](base64: Array(text.utf8)) else {
            throw failure("\(subject()) is not in base64")
        }
        return bytes
    }
}
