import MemberCore
import Raft
import Replication
import Store

/// Makes the member's own requests, as the daemon's housekeeper does.
extension Member {
    /// The member publishes its attributes, and does so again when the answer is overdue.
    func keepHouse(_ running: Running) {
        plan(.housekeeping(running.boot), in: cluster.scenario.callTimeout / 6)
        if !running.isPublished, running.replica.status.leader != nil { publish(running) }
    }

    private func publish(_ running: Running) {
        let id = running.ids.draw()
        let operation = Operation.attributes(self.id, name: name)
        cluster.referee.proposed(id, operation, call: nil)
        running.publishing = id
        tell(.propose([ProposedEntry(tag: id, data: operation.entry(id: id))]), in: running)
    }
}
