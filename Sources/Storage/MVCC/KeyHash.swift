import CPlatform
import Backend
import Synchronization
import Wire

/// The answer of HashKV.
package struct KeyspaceHash: Sendable, Equatable {
    package var hash: UInt32
    /// The compacted revision it was computed under; -1 for none.
    package var compactRevision: Int64
    package var hashRevision: Int64
}

/// Says which records are part of a HashKV, by the rules of docs/protocol/members.md.
struct HashRule {
    /// R of these rules.
    let revision: Int64
    /// C of these rules.
    let compacted: Int64
    /// Whether no key lives at `revision`.
    let isKeepEmpty: Bool

    /// Whether the answer depends on the record being the kept one of its key.
    func asksForKept(_ key: RevisionKey) -> Bool { key.revision.main <= compacted }

    /// The revision at which the kept record of a key is its newest.
    ///
    /// Where no key lives at R, etcd takes every record at or below C that is there. Those are the records
    /// that the compaction at C leaves when it is finished. Here only they count from the beginning of the
    /// compaction on; otherwise the answers of members would depend on how much each has deleted.
    var keptAt: Int64 { isKeepEmpty ? compacted : revision }

    func includes(_ key: RevisionKey, isKept: Bool) -> Bool {
        if key.revision.main > revision { return false }
        if asksForKept(key), !isKept { return false }
        return !(key.revision.main == compacted && key.isTombstone)
    }
}

/// CRC-32C over the bucket's name and the records the rule includes.
struct KeyHash {
    let rule: HashRule
    private(set) var value: UInt32

    init(_ rule: HashRule) {
        self.rule = rule
        value = crc32c(0, Array("key".utf8))
    }

    mutating func feed(_ record: HashedRecord, isKept: Bool) {
        if unsafe rule.includes(record.key, isKept: isKept) {
            value = unsafe record.etcdChecksum(after: value)
        }
    }

    /// Adds a deleted record, without asking the rule.
    mutating func feed(_ deleted: DeletedRecord) {
        value = ChecksumJoining.join(value, deleted.checksum, size: deleted.size)
    }
}

extension DeletedRecord {
    init(_ record: HashedRecord) {
        let key = unsafe record.key
        main = key.revision.main
        subFlags = UInt32(key.revision.sub) | (key.isTombstone ? Payload.tombstone : 0)
        checksum = unsafe record.etcdChecksum(after: 0)
        size = unsafe key.withEtcdBytes { unsafe UInt32($0.count + record.size) }
    }
}

func crc32c(_ value: UInt32, _ bytes: [UInt8]) -> UInt32 {
    unsafe bytes.withUnsafeBytes { unsafe crc32c(value, $0) }
}

func crc32c(_ value: UInt32, _ bytes: UnsafeRawBufferPointer) -> UInt32 {
    guard let base = bytes.baseAddress else { return value }
    return unsafe platform_crc32c(value, base, bytes.count)
}

extension Keyspace {
    /// HashKV at a revision (0: the current one): the same on every member that applied the same entries,
    /// and the same as etcd's. Reads every record: not for an event loop.
    package func hashKV(revision: Int64) throws(MVCCError) -> KeyspaceHash {
        if revision > 0, let hash = try compactionHash(at: revision) { return hash }
        var begun: (revision: Int64, compacted: Int64, index: KeyIndex, blank: Int64?)? = nil
        var hold: NeededRevisions.Ticket?
        let records = HeldRecords(of: environment)
        let view = try lock.read { () throws(MVCCError) -> LongView in
            let (current, compacted) = (currentRevision, compactedRevision)
            if revision > 0, revision < compacted { throw .compacted(compacted) }
            if revision > current { throw .futureRevision }
            let revision = revision > 0 ? revision : current
            let view = try LongView(self, records)
            hold = needed.hold(revision)
            begun = (revision, compacted, index, lastBlank(through: revision))
            return view
        }
        guard let (revision, compacted, index, blank) = begun, let hold else {
            fatalError("The revision of a hash was not set while the keyspace was locked.")
        }
        defer { needed.release(hold) }
        let rule = hashRule(at: revision, compacted: compacted, index, blank: blank)
        return try hash(view, index, rule, with: [])
    }

    /// The caller must hold the lock.
    func lastBlank(through revision: Int64) -> Int64? { blankRevisions.last { $0 <= revision } }

    /// The rule for a hash of `index`, whose `lastBlank` is `blank`. The caller must not hold the lock.
    func hashRule(at revision: Int64, compacted: Int64, _ index: KeyIndex, blank: Int64?) -> HashRule {
        let isKeepEmpty = blank == nil && !hasLive(in: index, at: revision)
        return HashRule(revision: revision, compacted: compacted, isKeepEmpty: isKeepEmpty)
    }

    /// Feeds the records that `rule` includes. `deleted` are, in order, those of them that are gone since;
    /// some of these may still show in `view`. The rule's revision must be held.
    func hash(
        _ view: LongView, _ index: KeyIndex, _ rule: HashRule, with deleted: [DeletedRecord]
    ) throws(MVCCError) -> KeyspaceHash {
        var hash = KeyHash(rule)
        var deleted = deleted[...]
        var damage: MVCCError? = nil
        let blank = lock.read { lastBlank(through: rule.revision) }
        try unsafe view.forEach(through: rule.revision) { record in
            let (key, revision) = unsafe (record.key, record.key.revision)
            while let first = deleted.first, first.revision < revision {
                hash.feed(first)
                deleted.removeFirst()
            }
            var isKept = deleted.first?.revision == revision
            if isKept { deleted.removeFirst() }
            if unsafe record.size == 0 {
                isKept = revision.main == blank
            } else if !isKept, rule.asksForKept(key), !key.isTombstone {
                guard let head = unsafe record.head else {
                    damage = .damagedRecord(revision)
                    return false
                }
                let newest = lock.read { unsafe index.newest(head.key, at: rule.keptAt) }
                isKept = newest?.revision == revision
            }
            unsafe hash.feed(record, isKept: isKept)
            return true
        }
        if let damage { throw damage }
        for record in deleted { hash.feed(record) }
        return KeyspaceHash(
            hash: hash.value, compactRevision: rule.compacted, hashRevision: rule.revision)
    }

    /// Maintenance.Hash: CRC-32C over every bucket's name, keys and values in order, keys of bucket `key` in
    /// etcd's form, without the meta keys that differ between equal members. Of what is flushed: flush
    /// first.
    package func hash() throws(MVCCError) -> UInt32 {
        var value: UInt32 = 0
        do throws(BackendError) {
            let image = try DatabaseImage(of: environment)
            for bucket in Bucket.allCases {
                value = crc32c(value, Array(bucket.name.utf8))
                guard bucket != .key else {
                    try feed(image.records, to: &value)
                    continue
                }
                try image.forEach(bucket) { key, record in
                    let key = key.copied()
                    if bucket == .meta, MetaKey.unhashed.contains(key) { return true }
                    // The buffer does not leave the closure.
                    value = unsafe record.withUnsafeBytes { unsafe crc32c(crc32c(value, key), $0) }
                    return true
                }
            }
        } catch {
            throw .backend(error)
        }
        return value
    }

    private func feed(_ records: HeldRecords, to value: inout UInt32) throws(BackendError) {
        try records.forEach(depth: .head, releasing: .all) { key, head, size, checksum in
            // The buffers do not leave the closures.
            guard let key = unsafe key.withUnsafeBytes({ unsafe RevisionKey($0) }) else { return true }
            value = unsafe head.withUnsafeBytes {
                unsafe HashedRecord(key: key, start: $0, size: size, checksum: checksum).etcdChecksum(
                    after: value)
            }
            return true
        }
    }
}

/// The CRC-32C of records, one after the other.
package struct ContentChecksum {
    package private(set) var value: UInt32 = 0

    package init() {}

    package mutating func add(_ record: borrowing RawSpan) {
        // The buffer does not leave the closure.
        value = unsafe record.withUnsafeBytes { unsafe crc32c(value, $0) }
    }
}
