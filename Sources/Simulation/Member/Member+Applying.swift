import MVCC
import Raft
import Replication
import Store

/// Does the work of the daemon's apply and flush threads, one turn at a time.
extension Member {
    /// The work for the apply thread.
    enum ApplyInput {
        case restore(SnapshotMetadata)
        case committed([Entry])
    }

    func tell(_ input: ApplyInput, _ running: Running) {
        running.applying.append(input)
        if running.isApplyPlanned { return }
        running.isApplyPlanned = true
        plan(.apply(running.boot), in: chance.skewed(1, cluster.scenario.applyTime))
    }

    /// A turn of the state machine. It applies everything that it was given until then.
    func apply(_ running: Running) {
        running.isApplyPlanned = false
        let inputs = running.applying
        running.applying.removeAll(keepingCapacity: true)
        for input in inputs {
            switch input {
            case .committed(let entries): apply(entries, running)
            case .restore(let metadata): restore(metadata, running)
            }
            if cluster.referee.violation != nil { return }
        }
        releaseReaders(running)
        planFlush(running)
        if running.keyspace.hubsToTell != 0 { showLater(running) }
        if running.appliesSinceCompared >= cluster.scenario.appliesPerCompare { compare(running) }
        ring(running)
    }

    private func apply(_ entries: [Entry], _ running: Running) {
        guard let last = entries.last else {
            fatalError("Entries were to be applied, but there are none.")
        }
        running.results.removeAll()
        do {
            try running.machine.apply(entries, at: leaseTime, into: &running.results)
        } catch {
            return cluster.referee.fail("member \(place) cannot apply: \(error)")
        }
        for entry in entries { running.bytesSinceRung += entry.data.count }
        running.published = last.index
        for reply in running.results.replies {
            if reply.id == running.publishing { running.isPublished = true }
            answer(reply.id, Answer(reply.outcome), in: running)
        }
        for decision in running.results.configurations {
            tell(.configurationDecided(decision.index, decision.change), in: running)
        }
        for entry in running.results.leaderEntries
        where running.leads && running.replica.status.term == entry.term {
            let extra = Int64(cluster.scenario.electionTimeout)
            running.lessor.promote(extending: .microseconds(extra), at: leaseTime)
        }
        running.appliesSinceCompared += 1
        if !running.results.configurations.isEmpty, running.membership.isRemoved(id) {
            // There is some time to tell the others that the entries are committed.
            plan(.leave(running.boot), in: 1_000_000)
        }
    }

    /// Replaces the state machine by a received snapshot.
    private func restore(_ metadata: SnapshotMetadata, _ running: Running) {
        do {
            let load = try load(metadata.id, into: database)
            let received = try ReceivedState.read(load, metadata: metadata, beside: running.environment)
            try running.machine.restore(received)
        } catch {
            return cluster.referee.fail("member \(place) cannot install a snapshot: \(error)")
        }
        cluster.note("member \(place) has installed the snapshot at \(metadata.id.index.rawValue)")
        running.published = metadata.id.index
        compare(running)
        tell(.received(metadata), running)
        ring(running, always: true)
    }

    /// The replica looks at what is applied whenever it has a turn. It is given one for it only when it may
    /// be waiting for that: the daemon's numbers, scaled to the limits of the run.
    private func ring(_ running: Running, always: Bool = false) {
        let limits = cluster.scenario
        let count = running.published - running.rung
        let isDue =
            count * 5 >= limits.replica.applyGapMax
            || running.bytesSinceRung >= limits.node.applyingBytesMax / 4
        guard always || isDue else { return }
        running.rung = running.published
        running.bytesSinceRung = 0
        if running.isTurnPlanned { return }
        running.isTurnPlanned = true
        plan(.turn(running.boot), in: chance.skewed(0, limits.turnTime))
    }

    /// Gives the whole state to the referee.
    func compare(_ running: Running) {
        running.appliesSinceCompared = 0
        do {
            let state = try ObservedState(
                keyspace: running.keyspace, reader: running.reader, lessor: running.lessor,
                membership: running.membership)
            cluster.referee.compare(state, of: id, at: running.machine.consistentIndex)
        } catch {
            cluster.referee.fail("member \(place) cannot be read: \(error)")
        }
    }

    // The database.

    private func planFlush(_ running: Running) {
        if running.keyspace.isOverfull { flush(running) }
        guard !running.isFlushPlanned else { return }
        running.isFlushPlanned = true
        let interval = cluster.scenario.flushInterval
        plan(.flush(running.boot), in: chance.between(interval / 2, interval))
    }

    func flush(_ running: Running) {
        running.isFlushPlanned = false
        do {
            if try running.flusher.flush().hasMore { planFlush(running) }
        } catch {
            cluster.referee.fail("member \(place) cannot flush: \(error)")
        }
    }
}
