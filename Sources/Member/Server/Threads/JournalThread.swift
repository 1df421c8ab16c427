import MemberCore
import Net

/// The thread of the `JournalWorker`.
struct JournalThread {
    let switchboard: Switchboard
    let guests: GuestTurns
    let fail: FailureEnd

    /// Runs until `stop` arrives. Then it closes the log.
    func run(_ journaler: consuming Journaler) {
        var worker = JournalWorker(journaler)
        var outbox = Outbox()
        var batch: [JournalInput] = []
        do throws(MemberFailure) {
            while !worker.isStopping {
                switchboard.journalBell.wait()
                switchboard.journal.drain(into: &batch)
                guests.applyLeft()
                for input in batch {
                    try worker.take(input, into: &outbox)
                    deliver(&outbox)
                }
                batch.removeAll(keepingCapacity: true)
            }
            try worker.end()
        } catch {
            fail(error)
        }
    }

    private func deliver(_ outbox: inout Outbox) {
        for letter in outbox.letters {
            if case .replica(let input) = letter, guests.give(input, as: .journal) { continue }
            switchboard.deliver(letter)
        }
        outbox.removeAll()
        guests.applyLeft()
    }
}
