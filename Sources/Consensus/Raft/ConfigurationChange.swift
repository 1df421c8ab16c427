/// A change of the membership as the log carries it: raftpb.ConfChange (one step) or ConfChangeV2.
///
/// A change without steps and with `.auto` ends the joint configuration (an empty ConfChangeV2).
package struct ConfigurationChange: Equatable, Sendable {
    /// Raw values are raftpb.ConfChangeType's.
    package enum Kind: UInt64, Sendable {
        /// Adds a voter, or makes a learner a voter.
        case addNode = 0
        case removeNode = 1
        /// Changes the URLs of a member. Raft does nothing.
        case updateNode = 2
        /// Adds a learner, or makes a voter a learner.
        case addLearnerNode = 3
    }

    /// Raw values are raftpb.ConfChangeTransition's.
    package enum Transition: UInt64, Sendable {
        /// The change is simple when one step is enough. Otherwise it is joint, and the leader ends the joint
        /// configuration.
        case auto = 0
        /// The change is joint, and the leader ends the joint configuration.
        case jointImplicit = 1
        /// The change is joint, and a further, empty change ends the joint configuration.
        case jointExplicit = 2
    }

    package struct Step: Equatable, Sendable {
        package var kind: Kind
        package var member: MemberID

        package init(_ kind: Kind, _ member: MemberID) {
            self.kind = kind
            self.member = member
        }
    }

    package var transition: Transition
    package var steps: [Step]

    package init(transition: Transition = .auto, steps: [Step]) {
        self.transition = transition
        self.steps = steps
    }

    /// A change of one member, the only form etcd proposes.
    package init(_ kind: Kind, _ member: MemberID) {
        self.init(steps: [Step(kind, member)])
    }

    /// Ends a joint configuration.
    package static let leaveJoint = ConfigurationChange(steps: [])

    /// True when the change leads into a joint configuration.
    var entersJoint: Bool { transition != .auto || steps.count > 1 }
    var leavesJoint: Bool { transition == .auto && steps.isEmpty }
}

/// Why a change does not fit the present configuration. Every member finds the same reason, so all of them
/// skip the change.
package enum ConfigurationChangeError: Error, Equatable {
    case alreadyJoint
    case notJoint
    case noVoterLeft
    /// A simple change may move one voter only, so that old and new majorities overlap (Raft thesis §4.1).
    case tooManyVotersChanged
}

extension ConfigurationState {
    package var isJoint: Bool { !votersOutgoing.isEmpty }

    package func isVoter(_ member: MemberID) -> Bool {
        voters.contains(member) || votersOutgoing.contains(member)
    }

    package func isLearner(_ member: MemberID) -> Bool { learners.contains(member) }

    /// True when `member` decides alone.
    func isSoleVoter(_ member: MemberID) -> Bool { voters.count == 1 && voters[0] == member && !isJoint }

    /// Every member once, ascending.
    package var members: [MemberID] {
        var all = voters
        for member in votersOutgoing + learners + learnersNext { all.insertOnce(member) }
        return all
    }

    /// The configuration after `change` (Raft thesis §4.1 simple, §4.3 joint).
    package func applying(
        _ change: ConfigurationChange
    ) throws(ConfigurationChangeError) -> ConfigurationState {
        if change.leavesJoint { return try leavingJoint() }
        if isJoint { throw .alreadyJoint }
        var next = self
        if change.entersJoint {
            if voters.isEmpty { throw .noVoterLeft }
            next.votersOutgoing = voters
            next.autoLeave = change.transition != .jointExplicit
        }
        for step in change.steps where step.member.rawValue != 0 { next.take(step) }
        if next.voters.isEmpty { throw .noVoterLeft }
        if !change.entersJoint, next.votersMoved(from: self) > 1 { throw .tooManyVotersChanged }
        return next
    }

    private func leavingJoint() throws(ConfigurationChangeError) -> ConfigurationState {
        guard isJoint else { throw .notJoint }
        var next = self
        for member in learnersNext { next.learners.insertOnce(member) }
        next.learnersNext = []
        next.votersOutgoing = []
        next.autoLeave = false
        return next
    }

    private mutating func take(_ step: ConfigurationChange.Step) {
        switch step.kind {
        case .updateNode:
            break
        case .addNode:
            forget(step.member)
            voters.insertOnce(step.member)
        case .removeNode:
            forget(step.member)
        case .addLearnerNode:
            forget(step.member)
            // 1. B is a voter of the old majority and a learner of the new one.
            // 2. If it became a learner now, its vote would have to count for the old majority, and must not
            //    count.
            // So it becomes a learner when the joint configuration ends.
            if votersOutgoing.contains(step.member) {
                learnersNext.insertOnce(step.member)
            } else {
                learners.insertOnce(step.member)
            }
        }
    }

    private mutating func forget(_ member: MemberID) {
        voters.removeAll { $0 == member }
        learners.removeAll { $0 == member }
        learnersNext.removeAll { $0 == member }
    }

    private func votersMoved(from old: ConfigurationState) -> Int {
        let added = voters.count { !old.voters.contains($0) }
        let removed = old.voters.count { !voters.contains($0) }
        return added + removed
    }

    /// Checks that all lists are ascending, that no learner votes, and that only a joint configuration has
    /// the fields of one.
    func checkInvariants() {
        for list in [voters, learners, votersOutgoing, learnersNext] {
            invariant(
                zip(list, list.dropFirst()).allSatisfy(<),
                "The members of the configuration are not in ascending order, or one stands there twice.")
        }
        invariant(
            learners.allSatisfy { !isVoter($0) },
            "A member of the configuration is a learner and a voter at once.")
        invariant(
            learnersNext.allSatisfy { votersOutgoing.contains($0) },
            "A member that is to become a learner was no voter before the change.")
        invariant(
            isJoint || (learnersNext.isEmpty && !autoLeave),
            "The configuration has parts of a change in two steps that is over.")
    }
}

extension [MemberID] {
    /// Inserts an element into an ascending list at its place.
    mutating func insertOnce(_ member: MemberID) {
        let place = firstIndex { $0 >= member } ?? endIndex
        if place == endIndex || self[place] != member { insert(member, at: place) }
    }
}
