import Backend
import MVCC
import Raft
import Store

/// A member's state with its database in memory: the state machine and the flush, one thread for both.
final class LocalStore {
    static let member = MemberID(0x8e9e_05c5_2164_694d)
    static let clusterID: UInt64 = 0xcdf8_1818_e327_66

    let keyspace: Keyspace
    let lessor: Lessor
    let membership: Membership
    let alarms: Alarms
    let auth: AuthStore
    let boot = RequestIDs.Boot(member: LocalStore.member, microseconds: 1)
    /// Answers of the last `apply`.
    private(set) var results = ApplyResults()
    private let machine: StateMachine
    private var flusher: Flusher
    private let directory: TemporaryDirectory
    private var index: UInt64 = 0

    /// With the sample keys 0 ..< `keys`, each written once, in order, and flushed.
    init(keys: Int) throws {
        directory = try TemporaryDirectory(on: .memory)
        keyspace = try Keyspace(environment: Environment(path: directory.path + "/db"))
        flusher = Flusher(keyspace)
        let store = try MemberStore(
            keyspace, StoredState(), localID: Self.member, clusterID: Self.clusterID, minimumTTL: 2,
            tokens: .simple(SimpleTokens(timeToLive: .seconds(300))))
        (lessor, membership, alarms, auth) = (store.lessor, store.membership, store.alarms, store.auth)
        machine = StateMachine(store, StoredState(), boot: boot)
        for number in 0..<keys {
            var write = keyspace.beginWrite()
            write.put(key: Sample.key(number), value: Sample.value, lease: 0)
            write.commit()
        }
        try settle()
    }

    /// Applies the entries, which get the next places of the log.
    func apply(_ entries: inout [Entry]) throws(ApplyError) {
        for place in entries.indices {
            index += 1
            entries[place].id = EntryID(term: Term(2), index: LogIndex(index))
        }
        results.removeAll()
        try machine.apply(entries, at: .zero, into: &results)
    }

    /// Makes everything durable and forgets all history.
    func settle() throws {
        if keyspace.currentRevision > max(1, keyspace.compactedRevision) {
            try keyspace.compact(at: keyspace.currentRevision)
        }
        keyspace.enqueueFlush([], position: index)
        while try flusher.flush().hasMore {}
    }

    /// Deletes the sample keys from `first` on, then settles.
    func settle(deletingFrom first: Int) throws {
        var write = keyspace.beginWrite()
        _ = try write.delete(KeyRange(key: Sample.key(first), rangeEnd: Sample.prefixEnd))
        write.commit()
        try settle()
    }
}
