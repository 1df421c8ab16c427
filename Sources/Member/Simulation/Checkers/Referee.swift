import Raft
import Store

/// Checks everything that members give out and everything that clients are answered.
///
/// It compares the members with the committed log, in which each entry is as the first member gave it out,
/// and with a model that executes the entries in that order. It knows the meaning of each entry from its
/// proposer.
final class Referee {
    /// A request that was proposed, by the id in its entry.
    struct Proposal {
        var operation: Operation
        /// Nil unless it is for a client.
        var call: EqualCalls?
        /// Position in the log and what the model answers; nil until committed.
        var decided: (index: LogIndex, answer: Answer)?
        /// True when the proposer was told that the request never enters the log.
        var isDropped = false
        /// True for the end of a lease that a leader has found to be expired.
        var isExpiry = false
    }

    private(set) var violation: String?
    /// False in a `Drill`, where several histories exist side by side.
    var keepsLog = true
    var model: Model
    var leases: LeaseChecker
    var calls = CallChecker()
    var access = AccessChecker()
    var lockHolders: [Int] = []
    var proposals: [UInt64: Proposal] = [:]
    /// The writes that clients have sent.
    var writes: [EqualCalls.Request: EqualCalls] = [:]
    /// Committed entries from index 1 on.
    var log: [Entry] = []
    /// Digest of the state after each index, from index 0 on.
    var digests: [UInt64] = []
    /// HashKV at an index, as the first member that was asked has answered.
    var hashes: [LogIndex: UInt32] = [:]
    /// The leader of each term.
    var leaders: [Term: MemberID] = [:]
    /// The highest term that had a leader, for reports.
    private(set) var termMax = Term(0)
    private(set) var elections = 0
    private(set) var statesCompared = 0
    var now = Moment.start
    /// The state before the first entry of the log.
    var origin: Model
    var past = Past()
    /// The members that have no clients, because their files may be of an earlier history.
    var suspects: Set<MemberID> = []
    var lossAllowedAfter: LogIndex?
    /// Whether an operator or damage may have cost answered writes.
    var allowsBumps = false
    /// Those to which any history has jumped.
    private(set) var bumpedRevisions: [Int64] = []

    init(keys: Int, minimumTTL: Int64, leases: LeaseChecker) {
        model = Model(keys: keys, minimumTTL: minimumTTL)
        self.leases = leases
        digests = [model.digest]
        origin = model
    }

    func fail(_ text: @autoclosure () -> String) {
        if violation == nil { violation = text() }
    }

    func expect(_ holds: Bool, _ text: @autoclosure () -> String) { if !holds { fail(text()) } }

    // The log.

    func proposed(_ id: UInt64, _ operation: Operation, call: EqualCalls?, isExpiry: Bool = false) {
        expect(proposals[id] == nil, "request id \(id) is drawn twice")
        proposals[id] = Proposal(operation: operation, call: call, isExpiry: isExpiry)
    }

    /// The proposer of `id` was told that the log will never have it.
    func dropped(_ id: UInt64) {
        proposals[id]?.isDropped = true
        proposals[id]?.call?.unspent += 1
        if let decided = proposals[id]?.decided {
            fail("request \(id) is refused, but stands at index \(decided.index.rawValue)")
        }
    }

    /// A member hands an entry to its state machine.
    func committed(_ entry: Entry, by member: MemberID) {
        guard keepsLog, admits(entry, by: member) else { return }
        let place = Int(entry.index.rawValue) - 1
        if place < log.count {
            let known = log[place]
            expect(
                known == entry,
                "index \(entry.index.rawValue): member \(member.hex) hands out term \(entry.term.rawValue), "
                    + "another had term \(known.term.rawValue) there")
            return
        }
        expect(place == log.count, "member \(member.hex) skips to index \(entry.index.rawValue)")
        if let last = log.last { expect(entry.term >= last.term, "terms fall at \(entry.index.rawValue)") }
        log.append(entry)
        execute(entry)
        checkLock()
        digests.append(model.digest)
        past.states.append((now, model.digest))
    }

    private func execute(_ entry: Entry) {
        if entry.data.isEmpty { return }
        if let bump = RevisionBump(entry) {
            expect(allowsBumps, "the revision is raised at \(entry.index.rawValue), although nothing is lost")
            model.execute(bump)
            return bumpedRevisions.append(model.revision)
        }
        if !suspects.isEmpty, proposals[RequestID.of(entry) ?? 0] == nil, let forced = Self.removal(in: entry)
        {
            _ = model.execute(forced)
            return
        }
        guard let id = RequestID.of(entry) else {
            return fail("index \(entry.index.rawValue) holds no request of this run")
        }
        guard var proposal = proposals[id] else {
            return fail("index \(entry.index.rawValue) holds request \(id), which nobody made")
        }
        if let earlier = proposal.decided {
            return fail("request \(id) is at \(earlier.index.rawValue) and again at \(entry.index.rawValue)")
        }
        expect(!proposal.isDropped, "request \(id) was refused, but stands at \(entry.index.rawValue)")
        if case .revoke(let lease) = proposal.operation, proposal.isExpiry, model.ttl(of: lease) != nil {
            if let early = leases.verdict(onExpiryOf: lease, at: now) { fail(early) }
        }
        let (user, revision) = entry.kind == .normal ? Self.asker(in: entry.data) : ("", 0)
        let refusal = model.accounts.refusal(of: proposal.operation, by: user, at: revision)
        let answer = refusal.map(Answer.refused) ?? model.execute(proposal.operation)
        switch proposal.operation {
        case .account, .issueToken: access.history.append((entry.index, model.revision, model.accounts))
        default: break
        }
        if case .revoke(let lease) = proposal.operation, case .revoked = answer {
            leases.ended(lease, at: now)
        }
        proposal.decided = (entry.index, answer)
        proposals[id] = proposal
    }

    // Members.

    func leads(_ member: MemberID, in term: Term) {
        guard keepsLog else { return }
        if let other = leaders[term] {
            return expect(
                other == member, "members \(other.hex) and \(member.hex) lead term \(term.rawValue)")
        }
        leaders[term] = member
        termMax = max(termMax, term)
        elections += 1
    }

    /// Compares the whole state of a member after `index` with the model.
    func compare(_ state: ObservedState, of member: MemberID, at index: LogIndex) {
        guard keepsLog else { return }
        statesCompared += 1
        past.lastSeen[member] = (index, state.digest)
        if suspects.contains(member), past.history(with: state.digest, at: index) != nil { return }
        let place = Int(index.rawValue)
        guard place < digests.count else {
            return fail("member \(member.hex) has applied \(index.rawValue), which was never committed")
        }
        if state.digest != digests[place] {
            let isNewest = place == digests.count - 1
            fail(
                "member \(member.hex) has another state than the model at index \(index.rawValue)"
                    + (isNewest ? ": " + state.difference(from: model) : ""))
        }
        if let hash = hashes[index] {
            expect(hash == state.hash, "HashKV differs between members at index \(index.rawValue)")
        } else {
            hashes[index] = state.hash
        }
    }
}

extension MemberID {
    /// As etcd prints it.
    var hex: String { String(rawValue, radix: 16) }
}

/// Finds the id of a request in the data of an entry.
enum RequestID {
    /// InternalRaftRequest {100 header {1 id}}; raftpb.ConfChange {1 id}; the Request {1 id} of etcd 3.4.
    static func of(_ entry: Entry) -> UInt64? {
        var reader = MessageReader(entry.data[...])
        while let (field, value) = reader.next() {
            switch (field, value) {
            case (1, .number(let id)): return id
            case (100, .bytes(let header)) where entry.kind == .normal:
                var inner = MessageReader(header)
                while let (field, value) = inner.next() {
                    if field == 1, case .number(let id) = value { return id }
                }
            default: break
            }
        }
        return nil
    }
}
