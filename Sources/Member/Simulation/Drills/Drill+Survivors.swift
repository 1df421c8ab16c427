import MVCC
import Raft
import Replication
import Store
import Time

/// Clients that stay connected through a whole drill: a cache, and two candidates of an election.
///
/// The first candidate leads when the backup is saved, and the second from then on. As in etcd's recipes for
/// locks and elections, a candidate leads from the moment it sees its key until its lease is not renewed.
struct Survivors {
    struct Candidate {
        var lease: Int64?
        var leads = false
    }

    var cache = SurvivingCache()
    var candidates = [Candidate(), Candidate()]
    /// The place of the candidate that campaigns when nobody leads.
    var favourite = 0
}

extension Drill {
    /// The drill's writes have the keys before it.
    static let electionKey = 47
    /// It is too short for checkpoints.
    private static let sessionSeconds: Int64 = 250

    /// Lets the survivors call the leader of the newest history, as they do within a TTL.
    func serveSurvivors() {
        guard let leader = leaders.first, contents[leader.place].history == newest.history,
            let running = leader.running, running.lessor.isPrimary
        else { return }
        if let wrong = survivors.cache.resume(at: running.reader) { cluster.referee.fail(wrong) }
        for place in survivors.candidates.indices { renewSession(of: place, at: leader, running) }
        let favourite = survivors.candidates[survivors.favourite].lease
        if !survivors.candidates.contains(where: \.leads), electedLease(running) == nil, let favourite {
            commit(.put(Operation.Put(key: Self.electionKey, value: [1], lease: favourite)), at: leader)
        }
        for (place, candidate) in survivors.candidates.enumerated() where candidate.lease != nil {
            if candidate.lease == electedLease(running) { survivors.candidates[place].leads = true }
        }
        cluster.referee.expect(survivors.candidates.count(where: \.leads) <= 1, "two programs lead")
    }

    /// The favourite resigns, and keeps its session.
    func passElectionOn() {
        guard let leader = leaders.first else { return }
        commit(.delete(Operation.KeySpan(first: Self.electionKey), wantsPrevious: false), at: leader)
        survivors.candidates[survivors.favourite].leads = false
        survivors.favourite = 1 - survivors.favourite
    }

    private func renewSession(of place: Int, at leader: Member, _ running: Running) {
        if let lease = survivors.candidates[place].lease {
            let renewal = running.lessor.renew(id: lease, at: .nanoseconds(leader.now.nanoseconds))
            guard renewal == .notFound || renewal == .expired else { return }
            commit(.revoke(lease: lease), at: leader)
        }
        let lease = Int64(cluster.now.microseconds) * 2 + Int64(place)
        commit(.grant(lease: lease, ttl: Self.sessionSeconds), at: leader)
        survivors.candidates[place] = Survivors.Candidate(lease: lease)
    }

    private func electedLease(_ running: Running) -> Int64? {
        guard let selection = try? running.reader.select(KeyRange(key: Key.bytes(Self.electionKey))) else {
            return nil
        }
        defer { selection.release() }
        return selection.matches.isEmpty ? nil : (try? selection.record(0)).map { Pair($0[...]).lease }
    }

    private func commit(_ operation: Operation, at leader: Member) {
        guard let running = leader.running else { return }
        let (id, last) = (running.ids.draw(), running.replica.status.last)
        leader.tell(.propose([ProposedEntry(tag: id, data: operation.entry(id: id))]), in: running)
        wait(seconds: 1, step: 2_000) { running.published > last }
    }
}
