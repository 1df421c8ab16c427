/// Chooses the next leader, whatever the present one gives way for. The leader fills it from the `Remarks` of
/// its followers, and a voter that wants to lead from its probes.
///
/// Invariant: the successor is not known to reach fewer voters than the leader. A voter that does not hear
/// the leader serves nobody.
package struct Succession {
    package enum Motive: Sendable {
        /// The leader stops or must not stay, or a member that heals needs a new term.
        case leaving
        /// The leader has an `Impediment`.
        case stall
        /// The leader cannot keep up with the writes.
        case overload
        /// A voter may have a higher --leader-priority.
        case preference
        /// A voter may be connected to members that the leader does not reach.
        case reach
    }

    /// A voter that responds and keeps up.
    package struct Candidate {
        let id: MemberID
        let remarks: Remarks
        let match: LogIndex

        package init(_ id: MemberID, _ remarks: Remarks, match: LogIndex = LogIndex(0)) {
            (self.id, self.remarks, self.match) = (id, remarks, match)
        }

        fileprivate var rank: (UInt64, UInt64, UInt64, LogIndex, MemberID) {
            (remarks.priority, remarks.reach ?? 0, .max - remarks.stallTicks, match, id)
        }
    }

    private let leader: Remarks
    private let candidates: [Candidate]

    package init(leader: Remarks, candidates: [Candidate]) {
        (self.leader, self.candidates) = (leader, candidates)
    }

    /// Nil if the leadership had better stay where it is.
    package func successor(for motive: Motive) -> MemberID? {
        candidates
            .filter { !$0.remarks.isUnfit && !reachesFewer($0.remarks) && satisfies(motive, $0.remarks) }
            .max { $0.rank < $1.rank }?.id
    }

    /// etcd does not tell whom it reaches, and has to be able to succeed all the same.
    private func reachesFewer(_ voter: Remarks) -> Bool { (voter.reach ?? .max) < (leader.reach ?? 0) }

    private func satisfies(_ motive: Motive, _ voter: Remarks) -> Bool {
        switch motive {
        case .leaving: true
        case .stall: voter.isBetterOff(than: leader)
        case .overload: voter.stallTicks == 0
        case .preference: voter.priority > leader.priority
        case .reach: (voter.reach ?? 0) > (leader.reach ?? .max)
        }
    }
}
