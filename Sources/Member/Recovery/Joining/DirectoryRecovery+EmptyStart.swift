import Backend
import Journal
import Raft
import Store

/// What --initial-cluster-state=auto does with a data directory before `run`.
extension DirectoryRecovery {
    /// The proof by which this member has bootstrapped its cluster, if it has.
    package var proof: BootstrapProof? { (try? TicketFile(in: directory, on: disk))?.proof }

    /// The ids at the head of the log, if that can be read.
    package var loggedIdentity: LogMetadata? {
        guard var reader = try? LogReader(in: directory.wal, disk: disk) else { return nil }
        while let record = try? reader.next() {
            let content = try? reader.withData { try LogContent(record.kind, decoding: $0) }
            if case .metadata(let identity) = content { return identity }
        }
        return nil
    }

    /// Returns nil if the directory has data, or a trace of some. Otherwise it gets `newTicket`, unless it
    /// still has one.
    package func beginEmptyStart(newTicket: UInt64) throws(BootError) -> EmptyStart? {
        guard try !hasLog() else { return nil }
        let survey = try survey()
        let lock = try lock()
        defer { withExtendedLifetime(lock) {} }
        var file = try TicketFile(in: directory, on: disk)
        guard survey.mismatch == nil, survey.healing == nil else { return nil }
        if survey.loss != nil {
            // Only a restore that was interrupted leaves a state beside a ticket and a proof.
            guard file.ticket != nil, file.proof != nil else { return nil }
            try discardState()
        }
        let ticket = file.ticket ?? newTicket
        (file.ticket, file.proof) = (ticket, nil)
        try file.write()
        return EmptyStart(ticket: ticket, claim: file.claim)
    }

    /// Returns nil unless the member was removed. One that was down then does not find that in its own data,
    /// so `probe` asks the peers at some URLs about these ids. `callers` waits for running members to call
    /// this one, and returns their URLs.
    package func beginStartAfterRemoval(
        newTicket: UInt64, as name: String, in list: MemberList, callers: () -> [String],
        probe: ([String], LogMetadata) -> [String: PeerReport]
    ) throws(BootError) -> EmptyStart? {
        guard !isForced, let identity = loggedIdentity else { return nil }
        var responses = probe(list.peers.filter { $0.name != name }.flatMap(\.urls), identity)
        func isAnswered() -> Bool { responses.values.contains { $0.running != nil } }
        // --members-file may name none of the present members, and the data may know none of them either.
        if list.checksum != nil, !isAnswered(), case let known = unlistedPeers(list, identity), !known.isEmpty
        {
            responses = probe(known, identity)
            if !isAnswered() { responses = probe(callers(), identity) }
        }
        // The usual restart is spared a second reading of the directory.
        guard responses.values.contains(where: { $0.running?.lists(identity.memberID) == false }) else {
            return nil
        }
        let survey = try survey()
        let data = Provenance(survey, of: identity)
        guard !survey.isFreshRestore, Removal(of: data, PeerReports(responses, for: data)) != .unconfirmed
        else { return nil }
        return EmptyStart(
            ticket: newTicket, former: data, claim: try TicketFile(in: directory, on: disk).claim)
    }

    /// The URLs of the other members that the database has and the list has not.
    private func unlistedPeers(_ list: MemberList, _ identity: LogMetadata) -> [String] {
        guard (try? DatabaseFile(at: directory.database)) == .own,
            let state = try? StoredState.load(from: Environment(reading: directory.database))
        else { return [] }
        return state.members.filter { $0.id != identity.memberID }.map(\.peerURLs)
            .filter { urls in !list.peers.contains { $0.isAt(urls) } }.flatMap(\.self)
    }

    /// Has to be called after each round, before the member tells its report.
    package func storeClaim(of start: EmptyStart) throws(BootError) {
        var file = try TicketFile(in: directory, on: disk)
        guard file.claim != start.claim else { return }
        file.claim = start.claim
        try file.write()
    }

    /// Makes `run` do what was decided.
    package mutating func endEmptyStart(_ start: EmptyStart, by decision: EmptyStart.Decision)
        throws(BootError)
    {
        try requireUnchanged(since: start)
        let lock = try lock()
        defer { withExtendedLifetime(lock) {} }
        switch decision {
        case .wait, .restart: break
        case .bootstrap(let proof):
            var file = try TicketFile(in: directory, on: disk)
            file.proof = proof
            try file.write()
        case .join(let identity, let members):
            // Nothing was promised under an id that was made for this volume, so no voter has to be asked.
            let isNew =
                identity.memberID.isOf(ticket: start.ticket)
                && members.contains { $0.id == identity.memberID && $0.isLearner && !$0.isStarted }
            let promises = isNew ? Promises(term: Term(1), vote: nil, last: .zero) : nil
            try PromiseFile.markState(in: directory, of: identity, promises: promises, on: disk)
            knownPeers = members.filter { $0.id != identity.memberID }
        }
    }

    /// Throws if a disk was mounted, or files were put back, while the member waited.
    package func requireUnchanged(since start: EmptyStart) throws(BootError) {
        _ = try DataFormat(of: directory, on: disk)
        let (file, hasLog) = (try TicketFile(in: directory, on: disk), try hasLog())
        if start.former.map({ $0.owner == loggedIdentity?.memberID })
            ?? (!hasLog && file.ticket == start.ticket)
        {
            return
        }
        throw .configuration("\(directory.root) has changed while the member waited: start it again")
    }

    /// Has to be called before the member runs, however it was started.
    func spendTicket() throws(BootError) {
        var file = try TicketFile(in: directory, on: disk)
        guard file.ticket != nil || file.claim != nil else { return }
        (file.ticket, file.claim) = (nil, nil)
        try file.write()
    }

    private func hasLog() throws(BootError) -> Bool {
        try journal(DurableLog.exists(in: directory.wal, disk: disk))
    }
}
