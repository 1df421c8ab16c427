import Backend
import Journal
import Raft
import Store

/// What --initial-cluster-state=auto does with a data directory before `run`.
extension DirectoryRecovery {
    /// The charter by which this member has founded its cluster, if it has.
    package var charter: Charter? { (try? TicketFile(in: directory, on: disk))?.charter }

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
    package func beginArrival(newTicket: UInt64) throws(BootError) -> Arrival? {
        guard try !hasLog() else { return nil }
        let survey = try survey()
        let lock = try lock()
        defer { withExtendedLifetime(lock) {} }
        var file = try TicketFile(in: directory, on: disk)
        guard survey.mismatch == nil, survey.healing == nil else { return nil }
        if survey.loss != nil {
            // Only a restore that was interrupted leaves a state beside a ticket and a charter.
            guard file.ticket != nil, file.charter != nil else { return nil }
            try discardState()
        }
        let ticket = file.ticket ?? newTicket
        (file.ticket, file.charter) = (ticket, nil)
        try file.write()
        return Arrival(ticket: ticket)
    }

    /// Makes `run` do what was decided.
    package mutating func endArrival(_ arrival: Arrival, by decision: Arrival.Decision) throws(BootError) {
        try requireUnchanged(since: arrival)
        let lock = try lock()
        defer { withExtendedLifetime(lock) {} }
        switch decision {
        case .wait: break
        case .found(let charter):
            var file = try TicketFile(in: directory, on: disk)
            file.charter = charter
            try file.write()
        case .heal(let identity, let members):
            try PromiseFile.markState(in: directory, of: identity, on: disk)
            knownPeers = members.filter { $0.id != identity.memberID }
        }
    }

    /// Throws if a disk was mounted, or files were put back, while the member waited.
    package func requireUnchanged(since arrival: Arrival) throws(BootError) {
        _ = try DataFormat(of: directory, on: disk)
        let (file, hasLog) = (try TicketFile(in: directory, on: disk), try hasLog())
        if arrival.former.map({ $0 == loggedIdentity }) ?? (!hasLog && file.ticket == arrival.ticket) {
            return
        }
        throw .configuration("\(directory.root) has changed while the member waited: start it again")
    }

    /// Has to be called before the member runs, however it was started.
    func spendTicket() throws(BootError) {
        var file = try TicketFile(in: directory, on: disk)
        if file.ticket.take() != nil { try file.write() }
    }

    private func hasLog() throws(BootError) -> Bool {
        try journal { () throws(JournalError) in try DurableLog.exists(in: directory.wal, disk: disk) }
    }
}
