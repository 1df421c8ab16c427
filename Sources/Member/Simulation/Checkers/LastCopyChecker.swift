import Journal
import MVCC
import Raft
import Recovery
import Wire

/// Follows answered writes through a `DamageDrill`.
///
/// Each write has a value of its own, which is looked for in the raw bytes of all files, whatever their names
/// and however damaged they are. So the checker knows nothing of what a start makes of a directory.
struct LastCopyChecker {
    /// Every value begins with it.
    static let tag = Array("answered:".utf8)

    private let referee: Referee
    private let overwrittenKey: Int
    private var nextKey: Int
    /// The keys that were written once, and whose Puts were answered.
    private var keys: Set<Int> = []
    private var lastRevision: Int64 = 0
    /// A value that a later write has replaced.
    private(set) var overwrittenValue: [UInt8] = []

    init(_ referee: Referee, firstKey: Int) {
        (self.referee, overwrittenKey, nextKey) = (referee, firstKey, firstKey + 1)
    }

    /// Two Puts of one key, and some of new keys.
    mutating func drawPuts() -> [Operation.Put] {
        let padding = [UInt8](repeating: UInt8(ascii: "."), count: 200)
        let fresh = (nextKey..<nextKey + 3).map {
            Operation.Put(key: $0, value: Self.tag + "\($0)".utf8 + padding)
        }
        let again = ["old", "new"].map {
            Operation.Put(key: overwrittenKey, value: Array("\($0) \(nextKey).".utf8))
        }
        nextKey += fresh.count
        return again + fresh
    }

    /// The Puts have got the revisions up to this one.
    mutating func answered(_ puts: [Operation.Put], through revision: Int64) {
        let first = revision - Int64(puts.count) + 1
        referee.expect(first > lastRevision, "revision \(first) is given out again")
        (lastRevision, overwrittenValue) = (revision, puts[0].value)
        keys.formUnion(puts.map(\.key).filter { $0 != overwrittenKey })
    }

    func writesInFiles(of machines: [Member]) throws -> Set<Int> {
        var found = Set<Int>()
        func search(_ bytes: [UInt8]) {
            for place in bytes.indices
            where bytes[place] == Self.tag[0] && bytes[place...].starts(with: Self.tag) {
                let rest = bytes[(place + Self.tag.count)...]
                guard let end = rest.prefix(8).firstIndex(of: UInt8(ascii: ".")),
                    let key = Int(String(decoding: rest[..<end], as: UTF8.self))
                else { continue }
                found.insert(key)
            }
        }
        for member in machines {
            for path in SystemDisk().tree(parent(of: member.directory.database)) {
                search(try SystemDisk().content(of: path))
            }
            for path in member.disk.tree(member.directory.member) + member.disk.tree(Member.logMount) {
                search(try member.disk.content(of: path))
                guard var reader = try? SnapshotReader(path: path, disk: member.disk) else { continue }
                while (try? reader.next()) == true { reader.withRecord { search($1.copied()) } }
            }
        }
        return found.intersection(keys)
    }

    func checkThatFiles(of machines: [Member], keep before: Set<Int>) throws {
        let lost = before.subtracting(try writesInFiles(of: machines)).sorted()
        referee.expect(lost.isEmpty, "the answered writes \(lost) were in a file, and are in none now")
    }

    /// Checks that a member serves those writes that it had applied.
    func check(_ running: Running, has writes: Set<Int>) {
        let lacking = writes.sorted().filter { key in
            guard let selection = try? running.reader.select(KeyRange(key: Key.bytes(key))) else {
                return true
            }
            defer { selection.release() }
            return selection.matches.isEmpty || (try? selection.record(0)) == nil
        }
        referee.expect(lacking.isEmpty, "the sound keys \(lacking) are not served")
    }
}
