import Backend
import MVCC
import Raft
import Wire

/// The entry with which a cluster goes on after answered writes may have been lost. It raises the revision
/// above all that clients can have seen, compacts the history, and retires every lease.
///
/// No file knows the revisions that are lost, so the new one comes from the leader's clock. The entry is an
/// InternalRaftRequest with only the field `fieldNumber`: {1 cause, 2 time, 3 bumpedBefore}.
package struct RevisionBump: Equatable, Sendable {
    package enum Cause: UInt8, CaseIterable, Sendable {
        case restore = 1
        /// --force-new-cluster.
        case force
        /// The voters have lost the ends of their WALs.
        case damage
    }

    package var cause: Cause
    /// Microseconds since 1970.
    package var time: Int64
    /// What `etcdutl snapshot restore --bump-revision` has added to the revision already.
    package var bumpedBefore: Int64

    /// The clock counts from the beginning of 2026, and so stays below 10^14 until 2057. Lua prints no more
    /// digits than that.
    package static let epoch: Int64 = 1_767_225_600_000_000
    /// No cluster keeps up 100,000 writes or 10 elections a second.
    private static let (microsecondsPerRevision, microsecondsPerTerm): (Int64, Int64) = (10, 100_000)
    /// What is added where the clock is of no use.
    private static let (revisionMargin, termMargin): (Int64, UInt64) = (1_000_000_000, 1000)

    private static let fieldNumber = 20_001
    private static let tag = Array(VarintBytes(UInt64(fieldNumber << 3 | 2)))

    package init(_ cause: Cause, at time: Int64, bumpedBefore: Int64 = 0) {
        (self.cause, self.time, self.bumpedBefore) = (cause, time, bumpedBefore)
    }

    /// Nil for any other entry, which is found out by its first bytes.
    package init?(_ entry: Entry) {
        guard entry.kind == .normal, entry.data.starts(with: Self.tag),
            let fields = (try? Fields(decoding: entry.data))?.message(Self.fieldNumber),
            let cause = Cause(rawValue: UInt8(clamping: fields.number(1)))
        else { return nil }
        self.init(cause, at: fields.number(2), bumpedBefore: fields.number(3))
    }

    /// The data of the entry.
    package var entry: [UInt8] {
        var (fields, request) = ([UInt8](), [UInt8]())
        fields.appendField(1, Int64(cause.rawValue))
        fields.appendField(2, time)
        fields.appendField(3, bumpedBefore)
        request.appendField(Self.fieldNumber, always: fields)
        return request
    }

    private var elapsed: Int64 { max(time, Self.epoch) - Self.epoch }

    /// The revision at which a store with this one goes on.
    ///
    /// That is the clock's, unless --bump-revision or a wrong clock has put the store ahead of it. The result
    /// then still grows with the time, so that a second restore of the same backup repeats no revision.
    package func revision(after current: Int64) -> Int64 {
        let (clock, kept) = (elapsed / Self.microsecondsPerRevision, current - bumpedBefore)
        guard clock > kept else { return current + Self.revisionMargin + clock / 100 }
        return max(clock, current + 1 + (clock - kept) / 2)
    }

    /// The term in which a member with this one campaigns. Patroni ignores a cluster whose term has fallen.
    package func term(after last: Term) -> Term {
        let clock = Term(UInt64(elapsed / Self.microsecondsPerTerm))
        return clock > last ? clock : Term(last.rawValue + Self.termMargin)
    }
}

/// What the last `RevisionBump` has done. It is the record `lastBump` of bucket `cluster`:
/// {1 cause, 2 time, 3 index, 4 kept, 5 revision}.
package struct BumpRecord: Equatable, Sendable {
    package let cause: RevisionBump.Cause
    /// Microseconds since 1970.
    package let time: Int64
    /// That of its entry.
    package let index: LogIndex
    /// The writes up to this revision are there, and later ones may be missing.
    package let kept: Int64
    /// The revision at which the cluster has gone on.
    package let revision: Int64

    package static let key = Array("lastBump".utf8)

    init(_ bump: RevisionBump, at index: LogIndex, after current: Int64) {
        (cause, time, self.index) = (bump.cause, bump.time, index)
        (kept, revision) = (current - bump.bumpedBefore, bump.revision(after: current))
    }

    init?(decoding bytes: [UInt8]) {
        guard let fields = try? Fields(decoding: bytes),
            let cause = RevisionBump.Cause(rawValue: UInt8(clamping: fields.number(1)))
        else { return nil }
        (self.cause, time, index) = (cause, fields.number(2), LogIndex(UInt64(clamping: fields.number(3))))
        (kept, revision) = (fields.number(4), fields.number(5))
    }

    var stored: BucketChange {
        var bytes: [UInt8] = []
        let numbers = [Int64(cause.rawValue), time, Int64(index.rawValue), kept, revision]
        for (place, number) in numbers.enumerated() { bytes.appendField(place + 1, number) }
        return BucketChange(.cluster, key: Self.key, value: bytes)
    }
}

extension StateMachine {
    func apply(_ bump: RevisionBump, at index: LogIndex) {
        let record = BumpRecord(bump, at: index, after: keyspace.currentRevision)
        keyspace.bump(to: record.revision) { [compacted] in compacted(record.revision) }
        lessor.retireAll().forEach(store)
        membership.lastBump = record
        changes.append(record.stored)
        events.append(.bumped(record))
    }
}
