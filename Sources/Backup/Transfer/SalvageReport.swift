import Backend
import Journal
import MVCC
import Raft
import Store
import Wire

/// Says what a salvage has lost, in the words of its users. A key that no line covers is right.
struct SalvageReport {
    /// Each completes "lost: …".
    private(set) var lines: [String] = []

    mutating func add(_ line: String) { lines.append(line) }

    mutating func noteEnd(of log: LogSalvage, in wal: String) {
        guard log.promises?.last != log.kept, log.synced != log.kept.index else { return }
        add("any writes behind index \(log.kept.index.rawValue): the WAL in \(wal) is missing or damaged")
    }

    /// `doubtful` are the keys of the writes that were applied without the lost records.
    mutating func describe(
        _ lost: LostRecords, flipped: [DamagedKey], doubtful: Set<KeyRange>, _ state: StoredState,
        _ keyspace: Keyspace
    ) throws(TransferError) {
        for damaged in flipped.sorted(by: { $0.revision < $1.revision }) {
            add(
                "a sound copy of revision \(damaged.revision.main) of \(goQuoted(damaged.key ?? [])). "
                    + "It is saved with one flipped bit turned back: check the value")
        }
        for bucket in Bucket.allCases where !lost.isWhole(bucket) {
            let count = lost.count(in: bucket)
            switch bucket {
            case .key: describeChanges(lost)
            case .lease: try describeLeases(state, keyspace)
            case .auth:
                let now = state.auth.isEnabled ? "on" : "off"
                add("whether authentication was on. It is \(now) in the backup")
            case .authUsers:
                let root = state.auth.isEnabled && !state.auth.hasRoot ? ", and root is among them" : ""
                add("\(count) of the users\(root). Check the passwords and roles of the others")
            case .authRoles: add("\(count) of the roles. Check the permissions of the others")
            case .alarm: add("\(count) of the alarms")
            case .members, .membersRemoved, .cluster, .meta:
                add("a part of the members or their state (\(bucket.name)), which a restore replaces")
            }
        }
        for range in doubtful.sorted(by: { $0.start.lexicographicallyPrecedes($1.start) }) {
            let end = range.rangeEnd.isEmpty ? "" : " up to \(goQuoted(range.rangeEnd))"
            add("perhaps a write of \(goQuoted(range.start))\(end), whose outcome may depend on what is lost")
        }
    }

    private mutating func describeChanges(_ lost: LostRecords) {
        let damaged = lost.damaged.values.map(DamagedKey.init).sorted { $0.revision < $1.revision }
        for each in damaged {
            let guess = each.key.map { ", probably of \(goQuoted($0))" } ?? ""
            add("a change at revision \(each.revision.main)\(guess)")
        }
        let spans =
            lost.gaps.map { (Self.revision($0.floor), Self.revision($0.bound)) }
            + damaged.map { ($0.revision.main, $0.revision.main) }
        guard let first = spans.map(\.0).min(), let last = spans.map(\.1).max() else {
            return add(
                "changes of unknown keys. Any key may be missing, be older, or be back after its deletion")
        }
        add(
            "\(lost.count(in: .key)) changes of unknown keys, at revisions \(first) to \(last). A key that "
                + "was written then may be missing. One whose mod revision is at most \(last) may be older, "
                + "or be back after its deletion")
    }

    private mutating func describeLeases(_ state: StoredState, _ keyspace: Keyspace) throws(TransferError) {
        add("some leases, or their end")
        let known = Set(state.leases.map(\.id))
        try onKeyspace { () throws(MVCCError) in
            try StoredState.forEachLeasedKey(keyspace) { key, lease in
                if !known.contains(lease) { add("the lease of \(goQuoted(key)), which does not expire now") }
            }
        }
    }

    private static func revision(_ stored: [UInt8]) -> Int64 {
        // The span ends with the call.
        unsafe EtcdRevisionKey(stored: stored.span.bytes)?.main ?? 1
    }
}
