import Journal
import MVCC
import Raft
import Replication
import Store

/// Does the work of the daemon's replica and journal threads, one turn at a time.
extension Member {
    /// Adds an event for the replica, whose next turn handles all that have come by then.
    func tell(_ event: Replica.Event, in running: Running) {
        running.inbox.append(event)
        if running.isTurnPlanned { return }
        running.isTurnPlanned = true
        plan(.turn(running.boot), in: chance.skewed(0, cluster.scenario.turnTime))
    }

    /// A tick passes in the replica, and it has a turn.
    func tick(_ running: Running) {
        plan(.tick(running.boot), in: tickInterval)
        running.replica.handle(.tick, into: &running.effects)
        watchDisk(running)
        decide(running)
    }

    /// A turn of the replica. It handles all events that have come, then its effects are carried out.
    func decide(_ running: Running) {
        let applied = running.published
        if applied > running.seen {
            running.seen = applied
            running.replica.handle(.applied(applied), into: &running.effects)
        }
        let inbox = running.inbox
        running.inbox.removeAll(keepingCapacity: true)
        for event in inbox { running.replica.handle(event, into: &running.effects) }
        act(running)
    }

    /// Carries out the effects in the daemon's order.
    func act(_ running: Running) {
        // No disk of a run loses data and works on. A member whose disk is lost never starts again.
        if let loss = running.effects.node.loss {
            return cluster.referee.fail("member \(place) has lost what it acknowledged: \(loss)")
        }
        if running.leads, !running.effects.node.committed.isEmpty {
            cluster.chase?.commits(self, in: cluster)
        }
        publish(running)
        answerRefusals(running)
        send(running)
        handOn(running)
        startWrite(running)
        if running.effects.snapshotWanted != nil {
            running.effects.snapshotWanted = nil
            tell(.wanted, running)
        }
        running.effects.node.configurations.removeAll(keepingCapacity: true)
    }

    /// Takes the new status. The leader is the one that ends leases.
    private func publish(_ running: Running) {
        guard let status = running.effects.status else { return }
        running.effects.status = nil
        let leads = status.role == .leader
        if leads { cluster.referee.leads(id, in: status.term) }
        if running.leads, !leads { running.lessor.demote() }
        if leads, !running.leads { cluster.chase?.elected(self, in: cluster) }
        running.leads = leads
    }

    private func answerRefusals(_ running: Running) {
        if !running.effects.refused.isEmpty {
            for refusal in running.effects.refused {
                cluster.referee.dropped(refusal.tag)
                if refusal.tag == running.publishing { running.publishing = nil }
                answer(refusal.tag, .dropped, in: running)
            }
            running.effects.refused.removeAll(keepingCapacity: true)
        }
        if !running.effects.droppedReads.isEmpty {
            for token in running.effects.droppedReads { answer(token, .unknown, in: running) }
            running.effects.droppedReads.removeAll(keepingCapacity: true)
        }
    }

    private func send(_ running: Running) {
        if running.effects.node.messages.isEmpty { return }
        let messages = running.effects.node.messages
        running.effects.node.messages.removeAll(keepingCapacity: true)
        for message in messages {
            if case .snapshot = message.payload {
                ask(forSnapshotOf: message, running)
            } else {
                cluster.send(message, from: self)
                if diesAfter(message) {
                    // The other messages of the member are never sent.
                    return plan(.crash(running.boot), in: 0)
                }
            }
        }
    }

    /// Now and then the power of a member fails right after it has voted, asked for a vote, acknowledged an
    /// append or sent entries.
    private func diesAfter(_ message: Message) -> Bool {
        guard cluster.phase == .wild else { return false }
        let scenario = cluster.scenario
        return switch message.payload {
        case .voteResponse(isGranted: true), .vote: chance.happens(scenario.crashAfterVotePermille)
        case .appendAccepted: chance.happens(scenario.crashAfterAcceptPermille)
        case .append(let append): !append.entries.isEmpty && chance.happens(scenario.crashAfterAppendPermille)
        default: false
        }
    }

    /// Gives committed entries to the state machine.
    private func handOn(_ running: Running) {
        if let restore = running.effects.node.restore {
            running.effects.node.restore = nil
            tell(.restore(restore), running)
        }
        if !running.effects.node.committed.isEmpty {
            for entry in running.effects.node.committed { cluster.referee.committed(entry, by: id) }
            tell(.committed(running.effects.node.committed), running)
            running.effects.node.committed.removeAll(keepingCapacity: true)
        }
        if !running.effects.readable.isEmpty {
            running.readers += running.effects.readable
            running.effects.readable.removeAll(keepingCapacity: true)
            releaseReaders(running)
        }
    }

    // The log.

    private func startWrite(_ running: Running) {
        guard running.writing == nil, !running.effects.node.write.isEmpty else { return }
        running.writing = running.effects.node.write
        running.effects.node.write.removeAll()
        plan(.written(running.boot), in: syncTime())
    }

    /// The disk has finished: the write is durable, or the member stops.
    func finishWrite(_ running: Running) {
        // The disk has begun to hang meanwhile.
        if cluster.now < hungUntil {
            return cluster.queue.add(.written(running.boot), at: hungUntil)
        }
        guard let write = running.writing else {
            fatalError("A write of the log was finished, but none was begun.")
        }
        running.writing = nil
        guard save(write, in: running) else { return stop(running, "its log cannot be written") }
        tell(.persisted(write.sequence), in: running)
        guard let metadata = running.recording else { return }
        running.recording = nil
        record(metadata, running)
    }

    /// The daemon ends itself, because it is unknown what is on its disk.
    func stop(_ running: Running, _ reason: String) {
        cluster.note("member \(place) stops: \(reason)")
        running.writing = nil
        die(.powerless)
        cluster.startLater(self)
    }
}
