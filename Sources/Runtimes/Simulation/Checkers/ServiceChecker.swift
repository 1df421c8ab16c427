import HTTP
import Services

/// Checks that a member keeps its memory budget, and serves every client that reads, whatever the others do.
struct ServiceChecker {
    unowned let cluster: Cluster

    /// Has to be called when no client has had a call for a while.
    func checkRest(of member: Member, _ running: Running) {
        let services = running.loop.services
        let used = services.clients?.memory.usedBytes ?? 0
        cluster.referee.expect(
            used == 0, "member \(member.place) has \(used) bytes of its budget in use at rest")
        cluster.referee.expect(services.isDrained, "member \(member.place) has calls that wait at rest")
    }

    /// Why the call should have been answered; nil if it was, or if its failure has a good reason.
    ///
    /// A serializable read needs nothing but the event loop. Other calls may fail for want of a quorum, but
    /// an answer that has begun must be finished.
    func verdict(on answer: Answer, to call: Call) -> String? {
        guard answer == .unknown || answer == .dropped, let status = call.status,
            call.operation.isSerializable || status.isReset,
            let connection = call.connection, connection.isOpen,
            max(connection.stalledUntil, connection.member.disturbedUntil) < call.began
        else { return nil }
        return "reads, and is not served: \(status.message)"
    }
}
