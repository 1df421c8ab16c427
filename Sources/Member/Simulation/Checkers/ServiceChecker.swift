import HTTP
import MVCC
import Scheduling
import Services
import Store

/// Checks that a member keeps its memory budget, and serves every client that reads, whatever the others do.
struct ServiceChecker {
    /// More than the largest pair of a run with the one before it. No limit splits a pair.
    private static let pairBytesMax = 1_400
    private static let healingText = "etcdserver: member is healing from damage; ask another member"

    unowned let cluster: Cluster

    /// Has to be called in every pass, before the answers are written.
    ///
    /// Each connection may hold the floor of its client, one more answer, and `uncontrolledBytes`. All that
    /// the connections hold beyond that must fit into the budget.
    func checkBudget(of member: Member, _ loop: SimulatedLoop) {
        let (scheduler, limits) = (loop.scheduler, cluster.serving.limits)
        cluster.referee.expect(
            scheduler.reservations[.log] <= limits.serving.proposalsMax,
            "member \(member.place) has proposed \(scheduler.reservations[.log]) entries at once")
        let room = limits.serving.room(for: .answers)
        if scheduler.held[.answers] > room { cluster.count(.budgetIsUsedUp) }
        // A read that has given its memory back needs as much as before.
        let resumed = limits.reads.workingBytes <= room ? limits.reads.workingBytes : 0
        let answer = max(limits.serving.readAnswerBytes, resumed) + Self.pairBytesMax
        check(.answers, of: member, loop) { limits.serving.clientFloorBytes + answer + $0.uncontrolledBytes }
        let floor = limits.serving.connectionFloorBytes
        check(.shortAnswers, of: member, loop) { _ in floor + 4 * limits.serving.shortAnswerBytes }
        check(.smallEvents, of: member, loop) { _ in floor + 4 * limits.serving.sharedEventBytesMin }
    }

    private func check(
        _ resource: Resource, of member: Member, _ loop: SimulatedLoop, allowance: (ClientConnection) -> Int
    ) {
        let budget = loop.scheduler.limits.room(for: resource)
        guard loop.scheduler.held[resource] > budget else { return }
        let counted = loop.connections.reduce(0) { $0 + max(0, ($1.held?[resource] ?? 0) - allowance($1)) }
        cluster.referee.expect(
            counted <= budget,
            "member \(member.place) holds \(counted) bytes of \(resource) in a budget of \(budget)")
    }

    /// Has to be called when no client has had a call for a while.
    func checkRest(of member: Member, _ running: Running) {
        let (referee, scheduler) = (cluster.referee, running.loop.scheduler)
        for resource in Resource.allCases where scheduler.held[resource] != 0 {
            referee.fail("member \(member.place) holds \(scheduler.held[resource]) of \(resource) at rest")
        }
        let places = scheduler.reservations[.log] + scheduler.reservations[.worker]
        referee.expect(
            places == 0 && scheduler.isEmpty && running.loop.services.isDrained,
            "member \(member.place) has calls that wait at rest")
        referee.expect(
            running.keyspace.needed.readCount == 0, "member \(member.place) pins a revision at rest")
        referee.expect(running.loop.spool.byteCount == 0, "member \(member.place) has a spool at rest")
    }

    /// Why the call should have been answered; nil if it was, or if its failure has a good reason.
    ///
    /// A serializable read needs nothing but the event loop and its records. Other calls may fail for want of
    /// a quorum, but an answer that has begun must be finished.
    func verdict(on answer: Answer, to call: Call) -> String? {
        let isLocal = call.operation.isSerializable && !RevisionChecker.mayWait(call)
        guard isLocal || call.isCutOff,
            let connection = call.connection, connection.isOpen,
            max(connection.slowUntil, connection.heldBackUntil, connection.member.disturbedUntil) < call.began
        else { return nil }
        // A member that heals serves nobody. Its loops learn of the end with their next tick.
        let member = connection.member
        let wasHealing =
            member.lastHealing != .start && member.lastHealing + 2 * cluster.scenario.tick >= call.began
        if member.isHealing || wasHealing,
            call.isSentOn || call.status?.message == Self.healingText
        {
            return nil
        }
        let waited = cluster.now - call.began
        let forDisk = connection.member.running?.loop.records.slowReadTime(
            of: connection.peer, within: call.began..<cluster.now)
        let waitMax = 200_000 + 2 * cluster.scenario.tick + (forDisk ?? 0)
        if call.isAlone, isLocal, waited > waitMax {
            return "reads, and waits \(waited / 1000) ms for other clients"
        }
        guard answer == .unknown || answer == .dropped else { return nil }
        if call.isCutOff, call.whenReceived != nil { return nil }
        if answer == .dropped, !call.isAlone, cluster.serving.refusesWaitingCalls { return nil }
        // The member's clock may be fast.
        let time = Duration.microseconds(waited * 11 / 10)
        if call.isCutOff, let patience = cluster.serving.patience, time >= patience.total { return nil }
        return "reads, and is not served: \(call.status?.message ?? "")"
    }
}
