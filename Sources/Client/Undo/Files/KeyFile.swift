import EtcdAPI
import FoundationEssentials
import Wire
import YAML

/// The keys of a file, in any order. They wait in a temporary file, and can be taken once.
package struct KeyFile {
    /// What is wrong with a file. The text names the file and, if there is one, the line.
    package struct Failure: Error, CustomStringConvertible {
        package let description: String
    }

    /// The program whose output a file is, or looks like.
    enum Origin {
        /// `etcdctl export`: keys without their prefix, as YAML or as JSON.
        case export
        /// `etcdctl get -w json`, the JSON gateway, or the console before 1.7.0: whole keys, in base64.
        case get
        /// `consul kv export`: whole keys as text, and values in base64.
        case consul
    }

    /// The prefix that was exported, if the file names one.
    package internal(set) var prefix: [UInt8]?
    package internal(set) var ignored = IgnoredKeys()
    /// False if the file lacks its last line, or says that there are more keys.
    package internal(set) var isComplete = false
    var origin = Origin.export
    /// The keys to which Consul had given flags, which etcd does not have.
    var flaggedCount = 0
    private let name: String
    private var sorter: RecordSorter
    /// The lowest and the highest key.
    private var bounds: (first: Pair, last: Pair)?

    var hasBase64: Bool { origin != .export }

    /// Reads a file, or standard input if `path` is `-`. `progress` gets the bytes so far.
    package init(path: String, progress: @escaping (UInt64) -> Void) throws {
        let text: SavedText
        do throws(YAMLFailure) { text = try SavedText(path: path == "-" ? nil : path) } catch {
            throw Failure(description: "cannot read \(path): \(error.reason)")
        }
        try self.init(text, name: path == "-" ? "standard input" : path, progress)
    }

    package init(_ bytes: [UInt8], name: String) throws {
        try self.init(SavedText(bytes), name: name) { _ in }
    }

    private init(_ text: SavedText, name: String, _ progress: @escaping (UInt64) -> Void) throws {
        self.name = name
        // The version of a record is its line.
        sorter = RecordSorter { one, other in
            let (first, second) = (min(one.version, other.version), max(one.version, other.version))
            throw Failure(
                description:
                    "\(name): line \(second): the key \(goQuoted(one.key)) is also in line \(first); "
                    + "keep one of them")
        }
        do {
            var reader = try KeyFileReader(text) { progress(UInt64(text.offset)) }
            try reader.read(into: &self)
        } catch let error as YAMLFailure {
            throw Failure(description: "\(name): \(error.text)")
        }
    }

    mutating func add(_ key: [UInt8], _ value: [UInt8], lease: Int64 = 0, line: Int) throws {
        var pair = Pair()
        (pair.key, pair.value, pair.lease, pair.version) = (Data(key), Data(value), lease, Int64(line))
        let (first, last) = bounds ?? (pair, pair)
        bounds = (pair.precedes(first) ? pair : first, last.precedes(pair) ? pair : last)
        try sorter.add(pair)
    }

    /// Returns the keys as they would be below `target`, and the lowest and the highest of them. Whole keys
    /// that lie there already stay as they are.
    mutating func keys(below target: [UInt8]) throws -> (pairs: any PairCursor, bounds: (Data, Data)?) {
        guard let (first, last) = bounds else { return (try sorter.finish(), nil) }
        let starts: [[UInt8]] =
            switch origin {
            case .export: [[]]
            case .get: [target, prefix ?? target]
            case .consul: [target, []]
            }
        guard let start = starts.first(where: allBegin) else {
            throw Failure(description: "\(name) has keys outside this prefix; take a shorter one")
        }
        let moved = MovedCursor(OwnCursor(try sorter.finish(), ignored, name), from: start, to: target)
        if moved.key(first.key).isEmpty {
            throw Failure(description: "\(name): line \(first.version): the key is empty")
        }
        return (moved, (moved.key(first.key), moved.key(last.key)))
    }

    private func allBegin(with start: [UInt8]) -> Bool {
        bounds.map { $0.first.key.starts(with: start) && $0.last.key.starts(with: start) } ?? true
    }

    /// Why `target`, which the user has typed, looks like a slip. Without its last slash, `/prod` would
    /// reach into `/prod-eu/`, and make `/proddb` of the key `db`. An empty one may be an unset variable.
    package func objection(to target: [UInt8], deletes: Bool) -> String? {
        if target == prefix { return nil }
        let slash = UInt8(ascii: "/")
        if let prefix, !prefix.isEmpty, (prefix.last == slash) != (target.last == slash) {
            return "only one of the prefixes \(goQuoted(prefix)) and \(goQuoted(target)) ends with a slash"
        }
        guard let last = target.last, last >= 0x80 || Character(UnicodeScalar(last)).isAlphanumeric else {
            return nil
        }
        if deletes { return "--delete needs a prefix that ends with a slash, and not \(goQuoted(target))" }
        let joinsNames = (prefix ?? []).isEmpty && !allBegin(with: [slash])
        let staysInPlace = origin != .export && allBegin(with: target)
        return joinsNames && !staysInPlace ? "the prefix \(goQuoted(target)) does not end with a slash" : nil
    }
}

extension Character {
    fileprivate var isAlphanumeric: Bool { isLetter || isNumber }
}

/// Gives the keys of a file, and refuses one that the file also ignores.
private final class OwnCursor: PairCursor {
    private let pairs: any PairCursor
    private let ignored: IgnoredKeys
    private let name: String

    init(_ pairs: any PairCursor, _ ignored: IgnoredKeys, _ name: String) {
        (self.pairs, self.ignored, self.name) = (pairs, ignored, name)
    }

    func next() async throws -> Pair? {
        guard let pair = try await pairs.next() else { return nil }
        guard ignored.contains(pair.key) else { return pair }
        throw KeyFile.Failure(
            description: "\(name): line \(pair.version): `ignore:` names the key \(goQuoted(pair.key)) too; "
                + "remove one of them")
    }
}
