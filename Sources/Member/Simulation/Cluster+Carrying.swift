import Raft
import Replication
import Store

/// Carries what members send each other.
extension Cluster {
    func send(_ message: Message, from member: Member) {
        guard let to = place(of: message.to) else { return }
        delays.noteSending(of: message, in: self)
        var message = message
        if member.etcdVersion != nil || members[to].etcdVersion != nil {
            // etcd neither makes nor reads these promises.
            (message.remarks.askerTerm, message.remarks.durable) = (nil, nil)
            (message.remarks.takesDurable, message.remarks.memory) = (false, nil)
        }
        let isCalm = phase.isCalm
        let arrivals = network.arrivals(
            from: member.place, to: to, mayRepeat: message.payload.mayRepeat, isCalm: isCalm, at: now)
        for moment in arrivals { queue.add(.message(message), at: moment) }
    }

    func deliver(_ message: Message) -> Bool {
        guard let place = place(of: message.to), let running = members[place].running, admits(message) else {
            return false
        }
        trace.event(now, 10, place, message.from.rawValue ^ message.term.rawValue << 32)
        trace.detail(now, message)
        running.readChecker.noteArrival(of: message, voterCount: running.replica.configuration.voters.count)
        members[place].receive(message, running)
        return true
    }

    func deliver(_ stream: SnapshotStream) -> Bool {
        guard let to = place(of: stream.message.to) else { return false }
        trace.event(now, 11, to, stream.metadata.id.index.rawValue)
        var hasArrived = false
        let isAwaited = !stream.isGivenUp
        if let idle = division?.idleTime(of: stream, to: members[to]) {
            // It fails only when a later snapshot has superseded it.
            if members[to].running?.incoming === stream {
                members[to].expect(stream, idle: idle)
                queue.add(.snapshotArrives(stream), at: now + 500_000)
                return true
            }
        } else if isAwaited, phase == .wild, !scenario.isOrderly, chance.happens(200) {
            // A newer snapshot, and the entries after that, may overtake it.
            stream.isGivenUp = true
            queue.add(.snapshotArrives(stream), at: now + chance.between(500_000, 4_000_000))
        } else if network.reaches(from: stream.sender.member, to: to), admits(stream.message),
            let running = members[to].running
        {
            hasArrived = members[to].receive(stream, running)
            if hasArrived, let verdict = catchUp.verdict(on: stream, at: running.boot, scenario, phase) {
                referee.fail(verdict)
            }
        }
        if members[to].running?.incoming === stream { members[to].expect(nil) }
        guard isAwaited else { return true }
        queue.add(
            .snapshotSent(stream.sender, to: stream.message.to, hasArrived: hasArrived),
            at: now + chance.between(100, 50_000))
        return true
    }

    /// The transport refuses a message for an earlier member of the same machine, or of another history.
    private func admits(_ message: Message) -> Bool {
        guard let receiver = member(message.to), receiver.id == message.to,
            strangers.isEmpty || strangers[receiver.url] == nil
        else { return false }
        if scenario.isDrill, receiver.running?.membership.isRemoved(message.from) == true { return false }
        return member(message.from).map(receiver.refuses) != true
    }

    func connectionsBreak(to member: Member) { member.running?.loop.breakConnections() }
}
