import Journal
import MVCC
import Raft
import Recovery
import Wire

/// Follows answered writes through a `DamageDrill`.
///
/// Each write has a tag of its own, which is looked for in the raw bytes of all files, whatever their names
/// and however damaged they are. So the checker knows nothing of what a start makes of a directory. Noise
/// surrounds the tag, so that LZ4 leaves it as it is when it compresses the rest of the value.
struct LastCopyChecker {
    /// A tag is the key times the first of these, so the second gives the key back.
    private static let factors: (UInt64, UInt64) = (0x9e37_79b9_7f4a_7c15, 0xf1de_83e1_9937_733d)
    /// The overwritten key has many values. Their tags are those of other keys, with this added.
    private static let overwrittenTags = 1 << 20

    private let referee: Referee
    private let overwrittenKey: Int
    private var nextKey: Int
    /// The keys that were written once, and whose Puts were answered.
    private var keys: Set<Int> = []
    private var lastRevision: Int64 = 0
    /// The tag of a value that a later write has replaced.
    private(set) var overwrittenTag: [UInt8] = []

    init(_ referee: Referee, firstKey: Int) {
        (self.referee, overwrittenKey, nextKey) = (referee, firstKey, firstKey + 1)
    }

    /// Two Puts of one key, and some of new keys.
    mutating func drawPuts() -> [Operation.Put] {
        let fresh = (nextKey..<nextKey + 3).map { Operation.Put(key: $0, value: Self.value(tagged: $0)) }
        let again = [Self.value(tagged: Self.overwrittenTags + nextKey), Array("new \(nextKey).".utf8)].map {
            Operation.Put(key: overwrittenKey, value: $0)
        }
        nextKey += fresh.count
        return again + fresh
    }

    private static func value(tagged number: Int) -> [UInt8] {
        var chance = Chance(seed: UInt64(number))
        let noise = (0..<120).map { _ in UInt8(chance.below(256)) }
        return noise[..<60] + tag(number) + noise[60...] + repeatElement(UInt8(ascii: "."), count: 150)
    }

    private static func tag(_ number: Int) -> [UInt8] {
        stride(from: 56, through: 0, by: -8).map {
            UInt8(truncatingIfNeeded: (UInt64(number) &* factors.0) >> $0)
        }
    }

    /// The keys of the answered writes whose tags are in these bytes, each with the offset of its tag.
    func tags(in bytes: [UInt8]) -> [(key: Int, offset: Int)] {
        var (found, window): ([(key: Int, offset: Int)], UInt64) = ([], 0)
        for (offset, byte) in bytes.enumerated() {
            window = window << 8 | UInt64(byte)
            let number = window &* Self.factors.1
            guard number > 0, number < nextKey, keys.contains(Int(number)) else { continue }
            found.append((Int(number), offset - 7))
        }
        return found
    }

    /// The Puts have got the revisions up to this one.
    mutating func answered(_ puts: [Operation.Put], through revision: Int64) {
        let first = revision - Int64(puts.count) + 1
        referee.expect(first > lastRevision, "revision \(first) is given out again")
        (lastRevision, overwrittenTag) = (revision, Self.tag(Self.overwrittenTags + puts[2].key))
        keys.formUnion(puts.map(\.key).filter { $0 != overwrittenKey })
    }

    func writesInFiles(of machines: [Member]) throws -> Set<Int> {
        var found = Set<Int>()
        func search(_ bytes: [UInt8]) { found.formUnion(tags(in: bytes).map(\.key)) }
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
        return found
    }

    func checkThatFiles(of machines: [Member], keep before: Set<Int>) throws {
        let lost = before.subtracting(try writesInFiles(of: machines)).sorted()
        referee.expect(lost.isEmpty, "the answered writes \(lost) were in a file, and are in none now")
    }

    /// The files may have more: what is left of a record that was cut shows some tags.
    func writes(servedBy running: Running) -> Set<Int> {
        keys.filter { key in
            guard let selection = try? running.reader.select(KeyRange(key: Key.bytes(key))) else {
                return false
            }
            defer { selection.release() }
            return !selection.matches.isEmpty && (try? selection.record(0)) != nil
        }
    }

    /// Checks that a member serves those writes that it had applied.
    func check(_ running: Running, has applied: Set<Int>) {
        let lacking = applied.subtracting(writes(servedBy: running)).sorted()
        referee.expect(lacking.isEmpty, "the sound keys \(lacking) are not served")
    }
}
