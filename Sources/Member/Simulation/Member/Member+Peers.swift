import Net
import Raft
import Replication
import RunningMember
import Services
import Store
import Supervision

/// Plays the peers thread, which has no sockets here.
extension Member {
    /// A pass in which a message arrives.
    func receive(_ message: Message, _ running: Running) {
        running.durableChecker.noteArrival(of: message)
        _ = running.links.guests.give(.messages([message]), as: .peers)
        endPassOfPeers(running)
    }

    /// A pass after a ring. It also decides whether guests may send in its place until the next one.
    func wakePeers(_ running: Running) {
        var (inputs, answers) = ([PeersInput](), [LoopInput]())
        running.switchboard.peers.drain(into: &inputs)
        running.recorder.steps += inputs.map { .tookByPeers($0) }
        running.switchboard.peersAnswers.drain(into: &answers)
        for answer in answers { takeOwn(answer, running) }
        endPassOfPeers(running)
        if running.lendsPeers { running.switchboard.peersLoan.reclaim() }
        running.lendsPeers = !chance.happens(cluster.scenario.takenPermille)
        if running.lendsPeers { running.switchboard.peersLoan.offer() }
    }

    private func endPassOfPeers(_ running: Running) {
        let time = running.links.guests.keepAlarm(at: now)
        running.switchboard.peersLoan.visit()
        // The member's clock may be slow, so that the last timer has come too early.
        guard let time, time != running.alarm?.time || cluster.now >= running.alarm?.due ?? .start else {
            return
        }
        let delay = UInt64(max(0, time.nanoseconds - now.nanoseconds)) / 1000 + 1
        running.alarm = (time, cluster.now + delay)
        plan(.ring(running.boot, .peers), in: delay)
    }

    private func takeOwn(_ answer: LoopInput, _ running: Running) {
        if case .applied(let batch) = answer { running.supervision.reached.formUnion(batch.readable) }
        if case .restored = answer { disturb(until: cluster.now) }
        running.supervision.driver.take(answer)
    }

    func carry(_ input: PeersInput, _ running: Running) {
        switch input {
        case .send(let messages):
            for message in messages {
                cluster.send(message, from: self)
                // The other messages of the member are never sent.
                if diesAfter(message) { return plan(.crash(running.boot), in: 0) }
            }
        case .sendSnapshot(let message, let path): stream(message, from: path, running)
        case .membershipChanged:
            // There is some time to tell the others that the entries are committed.
            if running.membership.isRemoved(id) { plan(.leave(running.boot), in: 1_000_000) }
        case .askLeader(let id, .keepAlive(let lease)): running.loop.forward(id, lease: lease)
        case .stop: break
        case .askLeader: fatalError("No simulated client has a call that needs \(input).")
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
}
