import Backend
import Journal
import MVCC
import Pacing
import Raft
import Store

/// Applies what the WAL beside a database has and the database does not hold yet. A member that was
/// killed leaves its database behind its WAL, by default up to 5 s (`FlushPolicy`).
enum LogCatchUp {
    private static let batchMax = 1000

    /// Without its WAL a database may lack the last writes, and nothing would tell.
    static func requireLog(in wal: String, of directory: String) throws(TransferError) {
        guard (try? DurableLog.exists(in: wal)) == true else { throw .noLog(wal: wal, directory: directory) }
    }

    /// Brings the database of `environment`, a copy of the one in `wal`'s data directory, up to the end of
    /// the log. Answers how many entries it applied. The log is only read; a torn tail ends it.
    ///
    /// The commit index on disk lags behind what was answered, so the entries behind it count too, as they do
    /// for --force-new-cluster. A request that was not answered may take effect in any case.
    static func run(_ environment: Environment, wal: String) throws(TransferError) -> Int {
        let (audit, state) = (try sum(of: wal), try storedState(environment))
        let applied = state.consistentIndex
        guard audit.last.index > applied, let first = audit.firstIndex else { return 0 }
        guard first <= applied + 1 else {
            throw .logDoesNotReach(directory: wal, index: applied.rawValue)
        }
        var machine = try CatchUpMachine(environment, state)
        var reader = try journal { () throws(JournalError) in try LogReader(in: wal) }
        var (batch, count) = ([Entry](), 0)
        while applied + UInt64(count) < audit.last.index, let entry = try next(&reader, audit, first: first) {
            if entry.index <= applied { continue }
            batch.append(settled(entry, commit: audit.state.commit))
            count += 1
            if batch.count == batchMax {
                try machine.apply(batch)
                batch.removeAll(keepingCapacity: true)
            }
        }
        if !batch.isEmpty { try machine.apply(batch) }
        try machine.finish()
        return count
    }

    /// The entry, or an empty one for a change of the members that may never be committed.
    static func settled(_ entry: Entry, commit: LogIndex) -> Entry {
        entry.kind == .normal || entry.index <= commit ? entry : Entry(id: entry.id, data: [])
    }

    /// The next entry that stands.
    private static func next(
        _ reader: inout LogReader, _ audit: LogAudit, first: LogIndex
    ) throws(TransferError) -> Entry? {
        do throws(JournalError) {
            while let record = try reader.next() {
                guard record.kind == .entry else { continue }
                let path = reader.path
                let entry = try reader.withData { bytes throws(JournalError) in
                    do throws(MessageError) { return try Entry(decoding: bytes) } catch {
                        throw JournalError.malformed(path: path, offset: record.offset, .encoding)
                    }
                }
                guard entry.index >= first, entry.index <= audit.last.index else { continue }
                let place = audit.places[Int(entry.index - first)]
                if place.segment == UInt32(record.segment), place.offset == record.offset { return entry }
            }
            return nil
        } catch {
            throw .journal(error)
        }
    }

    private static func sum(of wal: String) throws(TransferError) -> LogAudit {
        var audit = LogAudit(keepingPlaces: true)
        do throws(JournalError) {
            var reader = try LogReader(in: wal)
            while let record = try reader.next() {
                let path = reader.path
                let content = try reader.withData { bytes throws(JournalError) in
                    do throws(MessageError) { return try LogContent(record.kind, decoding: bytes) } catch {
                        throw JournalError.malformed(path: path, offset: record.offset, .encoding)
                    }
                }
                try audit.take(content, at: record, path: path)
            }
        } catch .torn {
            // What a crash tore was never acknowledged.
        } catch {
            throw .journal(error)
        }
        return audit
    }
}

func storedState(_ environment: Environment) throws(TransferError) -> StoredState {
    do throws(StoredState.LoadError) {
        return try StoredState.load(from: environment)
    } catch {
        throw .state(error)
    }
}

/// The state machine of a member without its threads: applies, and flushes on the same thread.
package struct CatchUpMachine: ~Copyable {
    private let machine: StateMachine
    private var flusher: Flusher
    private var results: ApplyResults

    init(_ environment: Environment, _ state: StoredState) throws(TransferError) {
        let keyspace = try onKeyspace { () throws(MVCCError) in try Keyspace(environment: environment) }
        try self.init(keyspace, state)
    }

    package init(_ keyspace: Keyspace, _ state: StoredState) throws(TransferError) {
        // Nobody waits for an answer, and no lease runs: member, times and limits do not matter.
        let store: MemberStore
        do throws(StoredState.LoadError) {
            store = try MemberStore(
                keyspace, state, localID: MemberID(0), clusterID: 0, minimumTTL: 2, tokens: .none)
        } catch {
            throw .state(error)
        }
        machine = StateMachine(store, state, boot: RequestIDs.Boot(member: MemberID(0), microseconds: 0))
        results = ApplyResults()
        flusher = Flusher(keyspace)
        flusher.share = .whole()
    }

    var keyspace: Keyspace { machine.keyspace }

    package mutating func apply(_ entries: [Entry]) throws(TransferError) {
        try applyInMemory(entries)
        try finish()
    }

    mutating func applyInMemory(_ entries: [Entry]) throws(TransferError) {
        results.removeAll()
        do throws(ApplyError) { try machine.apply(entries, at: .zero, into: &results) } catch {
            throw .applying(error)
        }
    }

    /// Flushes, and ends compactions that the entries began.
    mutating func finish() throws(TransferError) {
        do throws(MVCCError) { while try flusher.flush().hasMore {} } catch { throw .keyspace(error) }
    }
}
