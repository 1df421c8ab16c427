import EtcdAPI
import FoundationEssentials
import Wire
import YAML

/// The keys of a file of `etcdctl export`, in any order. It also reads the JSON of `etcdctl get -w json`,
/// which the console wrote before 1.7.0. The keys wait in a temporary file, and can be taken once.
package struct KeyFile {
    /// What is wrong with a file. The text names the file and, if there is one, the line.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    /// The prefix that was exported, if the file names one.
    package private(set) var prefix: [UInt8]?
    /// False if the file lacks its last line, so that keys may have been cut off.
    package private(set) var isComplete = false
    private let name: String
    private let events: YAMLEvents
    private var sorter: RecordSorter
    /// The lowest and the highest key.
    private var bounds: (first: Pair, last: Pair)?
    /// JSON has whole keys in base64. YAML has them without the prefix.
    private(set) var isJSON = false
    private var hasValues = false

    /// Reads a file, or standard input if `path` is `-`. `progress` gets the bytes so far.
    package init(path: String, progress: (UInt64) -> Void) throws {
        let events: YAMLEvents
        do throws(YAMLFailure) { events = try YAMLEvents(path: path == "-" ? nil : path) } catch {
            throw Failure(description: "cannot read \(path): \(error.reason)")
        }
        try self.init(events, name: path == "-" ? "standard input" : path, progress)
    }

    package init(_ bytes: [UInt8], name: String) throws {
        try self.init(YAMLEvents(bytes), name: name) { _ in }
    }

    private init(_ events: YAMLEvents, name: String, _ progress: (UInt64) -> Void) throws {
        (self.events, self.name) = (events, name)
        // The version of a record is its line.
        sorter = RecordSorter { one, other in
            let (first, second) = (min(one.version, other.version), max(one.version, other.version))
            throw Failure(
                description:
                    "\(name): line \(second): the key \(goQuoted(one.key)) is also in line \(first); "
                    + "keep one of them")
        }
        do { try read(progress) } catch let error as YAMLFailure {
            var advice = ""
            if error.line == nil, events.offset > 0 { advice = "; save the file as UTF-8" }
            if error.reason.hasPrefix("found character") {
                advice = "; look for a tab, or for ` or @ outside quotes"
            }
            throw Failure(
                description: "\(name): line \(error.line ?? events.decodedLine): \(error.reason)\(advice)")
        }
    }

    /// Returns the keys as they would be below `target`, and the lowest and the highest of them.
    mutating func keys(below target: [UInt8]) throws -> (pairs: any PairCursor, bounds: (Data, Data)?) {
        guard let (first, last) = bounds else { return (try sorter.finish(), nil) }
        let origins = isJSON ? [target, prefix ?? target] : [[]]
        guard let origin = origins.first(where: { first.key.starts(with: $0) && last.key.starts(with: $0) })
        else { throw Failure(description: "\(name) has keys outside this prefix; take a shorter one") }
        let moved = MovedCursor(try sorter.finish(), from: origin, to: target)
        if moved.key(first.key).isEmpty {
            throw Failure(description: "\(name): line \(first.version): the key is empty")
        }
        return (moved, (moved.key(first.key), moved.key(last.key)))
    }

    private mutating func read(_ progress: (UInt64) -> Void) throws {
        let foreign =
            "this is no file of etcdctl export, which has the keys below a line `keys:`, and plain spaces "
            + "behind its colons"
        _ = try events.next()
        guard case .documentStart = try events.next().kind, case .mappingStart = try events.next().kind else {
            throw YAMLFailure(line: 1, reason: foreign)
        }
        var (fields, named, hasMore) = (Set<String>(), nil as YAMLScalar?, false)
        while let field = try nextField() {
            guard fields.insert(field.text).inserted else {
                throw field.failure("`\(field.text):` stands twice")
            }
            switch field.text {
            case "prefix": named = try nextScalar()
            case "keys": try readKeys(progress)
            case "kvs": try readJSONPairs(progress)
            case "more": hasMore = try nextScalar().text == "true"
            case "count": _ = try nextScalar()
            case "header": _ = try nextObject(after: events.next())
            default: throw field.failure("\(goQuoted(field.text)) is no field; indent a key below `keys:`")
            }
        }
        if fields.contains("keys") == isJSON { throw YAMLFailure(line: 1, reason: foreign) }
        // etcdctl leaves out an empty value, so only a file that has none at all can be told to lack them.
        if isJSON, bounds != nil, !hasValues {
            throw YAMLFailure(
                line: 1,
                reason: #"this file has no values, as with --keys-only; for empty ones write "value": """#)
        }
        prefix = try named.map { try isJSON ? $0.base64("the prefix") : $0.bytes() }
        if case .documentEnd(let isExplicit) = try events.next().kind {
            isComplete = isJSON ? !hasMore : isExplicit
        }
        let last = try events.next()
        guard case .streamEnd = last.kind else { throw last.failure("a second document begins; keep one") }
    }

    private mutating func readKeys(_ progress: (UInt64) -> Void) throws {
        let start = try events.next()
        if case .scalar(let scalar, nil) = start.kind, scalar.text.isEmpty { return }
        guard case .mappingStart = start.kind else {
            throw start.failure("write each key as `name: value`, with a plain space")
        }
        while let key = try nextField() {
            try add(key.bytes(), nextScalar().bytes(), line: key.line)
            progress(UInt64(events.offset))
        }
    }

    private mutating func readJSONPairs(_ progress: (UInt64) -> Void) throws {
        isJSON = true
        let start = try events.next()
        guard case .sequenceStart = start.kind else { throw start.failure("`kvs` has to be a list") }
        while true {
            let event = try events.next()
            if case .sequenceEnd = event.kind { return }
            let fields = try nextObject(after: event)
            guard let key = try fields["key"]?.base64("a key") else {
                throw event.failure("`key` is missing")
            }
            let value = try fields["value"]?.base64("the value of \(goQuoted(key))")
            if value != nil { hasValues = true }
            try add(
                key, value ?? [], lease: fields["lease"].map { Int64($0.text) ?? -1 } ?? 0, line: event.line)
            progress(UInt64(events.offset))
        }
    }

    private mutating func add(_ key: [UInt8], _ value: [UInt8], lease: Int64 = 0, line: Int) throws {
        var pair = Pair()
        (pair.key, pair.value, pair.lease, pair.version) = (Data(key), Data(value), lease, Int64(line))
        let (first, last) = bounds ?? (pair, pair)
        bounds = (pair.precedes(first) ? pair : first, last.precedes(pair) ? pair : last)
        try sorter.add(pair)
    }

    private func nextObject(after start: YAMLEvent) throws(YAMLFailure) -> [String: YAMLScalar] {
        guard case .mappingStart = start.kind else { throw start.failure("an object has to stand here") }
        var fields: [String: YAMLScalar] = [:]
        while let field = try nextField() { fields[field.text] = try nextScalar() }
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

extension UndoPlan {
    /// What looks like a slip in the file. In JSON a typed value may happen to be valid base64, as `8080` is.
    package func warnings(about file: KeyFile) throws -> [String] {
        func isText(_ pair: Pair) -> Bool {
            !pair.value.contains(0) && String(validating: pair.value, as: UTF8.self) != nil
        }
        var (emptied, garbled) = (0, 0)
        let next = steps()
        while let step = try next() {
            if step.action == .change, step.pair.value.isEmpty { emptied += 1 }
            guard file.isJSON, step.action.writes, !isText(step.pair) else { continue }
            if step.exists ? isText(step.present) : step.pair.value.count <= Step.previewSize { garbled += 1 }
        }
        func values(_ count: Int) -> String { count == 1 ? "1 value" : "\(count) values" }
        let mayBeCut = !file.isComplete && (file.prefix != nil || file.isJSON)
        return (mayBeCut ? ["the file does not end as an export does, and may be cut off"] : [])
            + (emptied > 0 ? ["this empties \(values(emptied))"] : [])
            + (garbled > 0
                ? [
                    "this writes \(values(garbled)) that cannot be read as text. "
                        + "Values in JSON must be in base64"
                ] : [])
    }
}

extension YAMLEvent {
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
