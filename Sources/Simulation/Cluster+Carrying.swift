import Raft
import Replication
import Store

/// Carries what members and clients send each other.
extension Cluster {
    func send(_ message: Message, from member: Member) {
        guard let to = place(of: message.to) else { return }
        let isCalm = phase.isCalm
        let arrivals = network.arrivals(
            from: member.place, to: to, mayRepeat: message.payload.mayRepeat, isCalm: isCalm, at: now)
        for moment in arrivals { queue.add(.message(message), at: moment) }
    }

    func deliver(_ message: Message) -> Bool {
        guard let place = place(of: message.to), let running = members[place].running else {
            return false
        }
        trace.event(now, 10, place, message.from.rawValue ^ message.term.rawValue << 32)
        trace.detail(now, message)
        members[place].tell(.message(message), in: running)
        return true
    }

    func deliver(_ stream: SnapshotStream) -> Bool {
        guard let to = place(of: stream.message.to) else { return false }
        trace.event(now, 11, to, stream.metadata.id.index.rawValue)
        var hasArrived = false
        if network.reaches(from: stream.sender.member, to: to), let running = members[to].running {
            hasArrived = members[to].receive(stream, running)
        }
        queue.add(
            .snapshotSent(stream.sender, to: stream.message.to, hasArrived: hasArrived),
            at: now + chance.between(100, 50_000))
        return true
    }

    func deliver(_ request: Request) {
        trace.event(now, 12, request.member, UInt64(request.call))
        let member = members[request.member]
        if let running = member.running, !member.isSuspect {
            member.take(request, in: running)
        } else if let client = request.client {
            answer(client, request.call, .unsent, after: 200)
        }
    }

    func answer(_ client: Int, _ call: Int, _ answer: Answer, after delay: UInt64) {
        queue.add(.answer(client: client, call: call, answer), at: now + delay)
    }

    /// Forwards a keep-alive to the leader, if one can be reached.
    func forward(lease: Int64, for waiter: Running.Waiter, to leader: MemberID?, from member: Member) {
        guard let leader, let to = place(of: leader), to != member.place,
            network.reaches(from: member.place, to: to)
        else { return answer(waiter.client, waiter.call, .unknown, after: 5_000) }
        let request = Request(
            client: waiter.client, call: waiter.call, member: to, operation: .keepAlive(lease: lease))
        queue.add(.request(request), at: now + chance.between(200, 5_000))
    }

    func connectionsBreak(to member: Member) {
        for watcher in watchers.indices { watchers[watcher].connectionBroke(to: member) }
    }
}
