import Raft
import Store

/// What the referee keeps of histories that an operator has ended by a rollback, by force or by a restore.
struct Past {
    struct History {
        /// The state before the first entry.
        let origin: Model
        let log: [Entry]
        let digests: [UInt64]
    }

    var histories: [History] = []
    /// The digest of each state of any history, and when it came about.
    var states: [(since: Moment, digest: UInt64)] = []
    /// True if the present history began empty, and the one before had keys.
    var hidesKeys = false
    /// The state in which each member was last compared.
    var lastSeen: [MemberID: (index: LogIndex, digest: UInt64)] = [:]

    func had(_ digest: UInt64, from: Moment, to: Moment) -> Bool {
        let first = states.lastIndex { $0.since <= from } ?? 0
        return states[first...].contains { $0.since <= to && $0.digest == digest }
    }

    func history(with digest: UInt64, at index: LogIndex) -> History? {
        histories.first { $0.digests.dropFirst(Int(index.rawValue)).first == digest }
    }

    func had(_ entry: Entry) -> Bool {
        histories.contains { $0.log.dropFirst(Int(entry.index.rawValue) - 1).first == entry }
    }
}

/// Follows the cluster from one history into the next.
extension Referee {
    /// The index up to which the log must stay as it is: that of the last acknowledged write, unless no copy
    /// of that is left, or the operator has given it up.
    var keptIndex: LogIndex { lossAllowedAfter ?? calls.horizon.index }

    /// Lets the log part once from what it was, behind `index`. All members must be down.
    func allowLoss(after index: LogIndex) {
        (lossAllowedAfter, allowsBumps) = (min(index, keptIndex), true)
        leaders = [:]
        leases = LeaseChecker(skewPermille: leases.skewPermille)
    }

    func forbidLoss() { lossAllowedAfter = nil }

    func has(_ state: ObservedState, at index: LogIndex) -> Bool {
        digests.dropFirst(Int(index.rawValue)).first == state.digest
    }

    /// False for an entry that a suspect has from an earlier history. Otherwise the log is cut before the
    /// entry, if it has another one there and may part.
    func admits(_ entry: Entry, by member: MemberID) -> Bool {
        let place = Int(entry.index.rawValue) - 1
        guard suspects.contains(member), log.dropFirst(place).first != entry else { return true }
        let mayRepeat = entry.kind != .normal || entry.data.isEmpty
        if past.had(entry), !mayRepeat || (place != log.count && lossAllowedAfter == nil) { return false }
        if lossAllowedAfter != nil, let history = earlierHistory(of: member, after: place) {
            begin(history.origin, log: history.log[..<place], digests: history.digests[...place])
        }
        guard place < log.count else { return true }
        expect(
            entry.index > keptIndex,
            "acknowledged writes from \(entry.index.rawValue) to \(keptIndex.rawValue) are lost, though held")
        if lossAllowedAfter != nil { begin(origin, log: log[..<place], digests: digests[...place]) }
        return true
    }

    /// A member that is forced with the database of an earlier history goes on from that, behind `count`
    /// entries. Nil if it has to go on from the present one.
    private func earlierHistory(of member: MemberID, after count: Int) -> Past.History? {
        if count > log.count {
            return past.histories.filter { $0.log.count >= count }.min { $0.log.count < $1.log.count }
        }
        guard keptIndex == LogIndex(0), let seen = past.lastSeen[member], seen.index.rawValue == count,
            seen.digest != digests[count]
        else { return nil }
        return past.history(with: seen.digest, at: seen.index)
    }

    func beginEmptyHistory() {
        let hadKeys = model.revision > 1
        allowLoss(after: LogIndex(0))
        let empty = past.histories.first?.origin ?? origin
        begin(empty, log: [], digests: [empty.digest])
        past.hidesKeys = hadKeys
    }

    /// A restored log begins with one entry for each voter, which nobody applies.
    func beginHistory(from digest: UInt64, voters: [MemberID]) {
        for history in [present] + past.histories.reversed() {
            guard let index = history.digests.firstIndex(of: digest) else { continue }
            var restored = state(history.origin, after: history.log[..<index])
            restored.replaceMembers(by: voters)
            let log = (1...UInt64(voters.count)).map {
                Entry(id: EntryID(term: Term(1), index: LogIndex($0)), data: [])
            }
            allowLoss(after: LogIndex(0))
            return begin(restored, log: log[...], digests: digests[...0] + log.map { _ in restored.digest })
        }
    }

    private var present: Past.History { Past.History(origin: origin, log: log, digests: digests) }

    private func begin(_ origin: Model, log: ArraySlice<Entry>, digests: ArraySlice<UInt64>) {
        past.histories.append(present)
        past.hidesKeys = false
        for id in self.log.compactMap(RequestID.of) { proposals[id]?.decided = nil }
        (self.origin, self.log, self.digests) = (origin, Array(log), Array(digests))
        model = state(origin, after: log)
        past.states.append((now, model.digest))
        (hashes, lossAllowedAfter) = ([:], nil)
        calls.horizon = CallChecker.Horizon(index: min(calls.horizon.index, LogIndex(UInt64(log.count))))
    }

    private func state(_ origin: Model, after entries: ArraySlice<Entry>) -> Model {
        entries.reduce(into: origin) { model, entry in
            if let bump = RevisionBump(entry) { return model.execute(bump) }
            let proposed = RequestID.of(entry).flatMap { proposals[$0]?.operation }
            if let operation = proposed ?? Self.removal(in: entry) { _ = model.execute(operation) }
        }
    }

    /// Reads an entry of --force-new-cluster, which nobody proposed: raftpb.ConfChange {2 type, 3 member}.
    static func removal(in entry: Entry) -> Operation? {
        var (reader, numbers) = (MessageReader(entry.data[...]), [Int: UInt64]())
        while let (field, value) = reader.next() {
            if case .number(let number) = value { numbers[Int(field)] = number }
        }
        guard entry.kind != .normal, numbers[2] == 1, let member = numbers[3] else { return nil }
        return .change(.remove(MemberID(member)))
    }
}
