import MVCC
import Raft
import Recovery
import Store

/// Decides what the failure of a worker leads to. The member ends in any case.
package struct FailurePolicy: Sendable {
    package enum Consequence {
        /// It leaves the mark of this damage, and starts again to get its data from the others.
        case heal(HealingThread.Damage)
        /// It leaves its files as they are, and tells its operator what to do.
        case exit
    }

    private let membership: Membership
    private let volume: Volume
    private let mayHeal: Bool
    /// False after a start with an empty data directory, which may be a mistake in the flags.
    private let hadLog: Bool

    package init(after start: Node.Start, _ membership: Membership, on volume: Volume, mayHeal: Bool) {
        (self.membership, self.volume, self.mayHeal) = (membership, volume, mayHeal)
        hadLog = if case .restart = start { true } else { false }
    }

    package func consequence(of failure: MemberFailure) -> Consequence {
        guard mayHeal else { return .exit }
        switch failure {
        case .logLost(let loss) where loss.contradicted != nil:
            // A member that is whole may have the only copy of writes, so its operator decides.
            guard volume.directory.hasKeptState(on: volume.disk) else { return .exit }
            return .heal(.state(reason: loss.proof(at: membership.localID)))
        case .logLost(let loss):
            guard hadLog, membership.members.canSpare(membership.localID) else { return .exit }
            return .heal(.log(reason: loss.proof(at: membership.localID), nil))
        case .logDamaged(let reason, let promises): return .heal(.log(reason: reason, promises))
        case .databaseNotRead(let error), .databaseNotWritten(let error):
            // Without its database it still votes and logs, and the others may need that for their majority.
            guard error.isDamage, membership.members.canSpare(membership.localID) else { return .exit }
            return .heal(.database(reason: "\(error)"))
        case .logNotWritten, .logNotClosed, .entryNotApplied, .snapshotNotInstalled: return .exit
        }
    }
}

extension LogLoss {
    /// Tells the operator how the loss of this member has shown.
    package func proof(at member: MemberID) -> String {
        if let contradicted {
            return "member \(member.hex) has committed another entry at index \(contradicted.rawValue) than "
                + "the leader \(leader.hex) has"
        }
        return "member \(member.hex) has acknowledged entries up to index \(acknowledged.rawValue) to "
            + "the leader \(leader.hex), but its log ends at \(last.rawValue)"
    }
}
