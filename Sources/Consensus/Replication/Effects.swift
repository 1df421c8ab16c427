import Raft

/// A request on its way into the log.
package struct ProposedEntry: Sendable {
    /// Names the request to its owner when it is refused; raft does not see it.
    package var tag: UInt64
    /// The entry's data, an encoded InternalRaftRequest.
    package var data: [UInt8]

    package init(tag: UInt64, data: [UInt8]) {
        self.tag = tag
        self.data = data
    }
}

/// A proposal that was refused and never enters the log.
package struct Refusal: Equatable, Sendable {
    package enum Reason: Equatable, Sendable {
        /// Too many committed entries are not applied yet, or too many proposals wait for a leader: "too many
        /// requests".
        case tooManyRequests
        /// Raft has refused it: "raft proposal dropped", or the error of a configuration change.
        case dropped(Node.ProposalDrop)
    }

    package var tag: UInt64
    package var reason: Reason

    package init(tag: UInt64, reason: Reason) {
        self.tag = tag
        self.reason = reason
    }
}

extension Replica {
    package enum Event: Sendable {
        /// One heartbeat interval has passed.
        case tick
        /// An election has to begin now. A member that is alone does not wait for its timeout.
        case campaign
        /// Proposals that are accepted or refused together. At least one; the caller batches those of a pass.
        case propose([ProposedEntry])
        /// As `propose`, for decisions that only the leader of this term may make, such as the end of a
        /// lease. They are refused with `noLeader` if this member does not lead the term, and are never
        /// forwarded to another leader.
        case proposeWhileLeading(Term, [ProposedEntry])
        case proposeConfigurationChange(tag: UInt64, ConfigurationProposal)
        /// A reader needs a read point. Answered by `readable` or `droppedReads`. `asker` is the member
        /// that has forwarded all calls of this token.
        case readIndex(token: UInt64, of: ReadSubject = .keys, asker: Asker? = nil)
        /// A message of another member. A snapshot message comes after its file is complete, verified and
        /// durable.
        case message(Message)
        /// This write and all before it are durable.
        case persisted(WriteSequence)
        /// The state machine has applied everything up to this index, or was replaced by a snapshot of it.
        case applied(LogIndex)
        /// The state machine has decided on the configuration change at this index. Nil means that it was
        /// refused.
        case configurationDecided(LogIndex, ConfigurationChange?)
        case transferLeadership(to: MemberID)
        /// A leader is to choose a successor among these voters, or among all.
        case handOver(Succession.Motive, among: [MemberID]? = nil)
        /// A message could not be delivered.
        case unreachable(MemberID)
        /// The program of another member is known. One that does not respect the term of a proposal may send
        /// it on to a later leader. This event has to come before the messages of such a member.
        case met(MemberID, respectsTerms: Bool)
        /// The transfer of a snapshot has ended.
        case snapshotSent(to: MemberID, hasArrived: Bool)
        /// The answer to an element of `logReads`.
        case logRead(LogRead, LogRead.Result)
        /// A snapshot of the state at this position is on disk.
        case snapshotted(EntryID)
        case snapshotFailed
        /// A snapshot is needed as soon as possible, however few entries were applied since the last one.
        case snapshotDemanded
        /// See `Node.settleLoss`.
        case lossSettled
        /// This impediment keeps the member from the work of a leader. Nil means that there is none any more.
        case impeded(Impediment?)
        /// Counts ticks as passed without a leader (initial-election-tick-advance).
        case advanceElection(by: UInt64)
    }

    /// What the caller has to do next. It empties this afterwards. `Node.Effects` says in which order.
    package struct Effects: Sendable {
        /// The caller uses `write`, `messages`, `restore`, `committed`, `logReads` and `configurations` of
        /// these. Their `readable` and `droppedReads` are always empty.
        package var node = Node.Effects()
        package var refused: [Refusal] = []
        /// Readers that may be answered from any state at or after their index.
        package var readable: [ReadState] = []
        /// Readers that no leader has answered in time, or that were too many.
        package var droppedReads: [UInt64] = []
        /// Set when a snapshot is due, of the state at this index or later.
        package var snapshotWanted: LogIndex?
        /// The new status, if it has changed.
        package var status: Node.Status?

        package init() {}

        /// Empties all lists and keeps their memory.
        package mutating func removeAll() {
            node.removeAll()
            refused.removeAll(keepingCapacity: true)
            readable.removeAll(keepingCapacity: true)
            droppedReads.removeAll(keepingCapacity: true)
            snapshotWanted = nil
            status = nil
        }

        mutating func refuse(_ entries: [ProposedEntry], _ reason: Refusal.Reason) {
            for entry in entries { refused.append(Refusal(tag: entry.tag, reason: reason)) }
        }
    }
}
