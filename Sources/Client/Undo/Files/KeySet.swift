import EtcdAPI
import FoundationEssentials
import YAML

/// The keys of a prefix at one revision or in a file, without that prefix. It can be read once.
///
/// Keys with a lease are left out: they are locks and registrations, and no configuration.
package final class KeySet: PairCursor {
    /// How a key differs. A value is nil on the side that lacks the key.
    package struct Difference {
        package let key: [UInt8]
        package let old: [UInt8]?
        package let new: [UInt8]?

        /// The line of a key that only one side has, without its value.
        package var lineOfKey: String { "\(old == nil ? "+" : "-") \(YAMLEntry.word(key)): # not shown" }

        /// The lines in which the two files would differ. The first one has the key.
        package var lines: [String] {
            let sides = [old, new].map { $0.map { YAMLEntry.lines(key: key, value: $0) } ?? [] }
            let lines = differences(from: sides[0], to: sides[1])
            guard lines.first == "  ..." else { return lines }
            // The key may be the only line that was left out.
            let isOnly = sides[0].prefix(4) != sides[1].prefix(4)
            return ["  " + sides[0][0]] + lines.dropFirst(isOnly ? 1 : 0)
        }
    }

    /// The last line of a file. One that lacks it may have been cut off.
    package static let fileEnd = "...\n"

    /// The numbers of keys that were given, and that were left out, so far.
    package private(set) var counts = (given: 0, leased: 0)
    /// These keys are passed over, and not counted.
    package var ignored = IgnoredKeys()
    private let pairs: any PairCursor

    /// `keys` must be a range within `prefix`.
    package init(_ keys: LiveKeys, below prefix: [UInt8], at revision: Int64) {
        pairs = MovedCursor(
            PageCursor(keys, at: revision, whenCompacted: .unreadable(revision)), from: prefix, to: [])
    }

    /// `prefix` is that of the other side of a comparison, for a file of whole keys that names none.
    package init(_ file: inout KeyFile, below prefix: [UInt8]) throws {
        let prefix = file.prefix ?? prefix
        pairs = MovedCursor(try file.keys(below: prefix).pairs, from: prefix, to: [])
    }

    /// The lines of a file before its keys.
    package static func fileStart(prefix: [UInt8], ignored: IgnoredKeys = IgnoredKeys()) -> String {
        let items = ignored.patterns.map { "  - \(YAMLEntry.word($0))\n" }.joined()
        return "prefix: \(YAMLEntry.word(prefix))\n" + (items.isEmpty ? "" : "ignore:\n" + items) + "keys:\n"
    }

    func next() async throws -> Pair? {
        while let pair = try await pairs.next() {
            if ignored.contains(pair.key) { continue }
            if pair.lease != 0 {
                counts.leased += 1
                continue
            }
            counts.given += 1
            return pair
        }
        return nil
    }

    /// Returns the next key, and the lines of a file that have it and its value.
    package func nextEntry() async throws -> (key: [UInt8], text: String)? {
        guard let pair = try await next() else { return nil }
        let key = Array(pair.key)
        var text = ""
        for line in YAMLEntry.lines(key: key, value: Array(pair.value)) {
            text += line.isEmpty ? "\n" : "  " + line + "\n"
        }
        return (key, text)
    }

    /// Calls `body` for each key of either set, with nil if both have the same value.
    package func compare(with newer: KeySet, _ body: (Difference?) -> Void) async throws {
        var both = try await PairJoin(self, newer)
        while let (old, new, pair) = try await both.next() {
            guard old?.value != new?.value else {
                body(nil)
                continue
            }
            body(
                Difference(
                    key: Array(pair.key), old: old.map { Array($0.value) }, new: new.map { Array($0.value) }))
        }
    }
}
