import MemberCore
import Net

/// Gives the `JournalWorker` its mailbox, and delivers its outbox as a guest of the other workers.
package struct JournalDriver: ~Copyable {
    private var worker: JournalWorker
    private let switchboard: Switchboard
    private let guests: GuestTurns
    private var outbox = Outbox()
    private var batch: [JournalInput] = []
    private var doneCount = 0

    package init(_ journaler: consuming Journaler, switchboard: Switchboard, guests: GuestTurns) {
        worker = JournalWorker(journaler)
        (self.switchboard, self.guests) = (switchboard, guests)
    }

    /// What the next `step` asks of the disk. Nil when the thread may sleep.
    package var next: JournalInput? { doneCount < batch.count ? batch[doneCount] : nil }

    /// Has to be called when the thread wakes.
    package mutating func takeMail() {
        switchboard.journal.drain(into: &batch)
        guests.applyLeft()
    }

    /// Returns when the disk has done the `next` input.
    package mutating func step() throws(MemberFailure) {
        let input = batch[doneCount]
        doneCount += 1
        if doneCount == batch.count {
            batch.removeAll(keepingCapacity: true)
            doneCount = 0
        }
        try worker.take(input, into: &outbox)
        for letter in outbox.letters {
            if case .replica(let input) = letter, guests.give(input, as: .journal) { continue }
            switchboard.deliver(letter)
        }
        outbox.removeAll()
        guests.applyLeft()
    }

    /// The journal thread. It runs until `stop` arrives, and then closes the WAL.
    package mutating func run() throws(MemberFailure) {
        while !worker.isStopping {
            if batch.isEmpty {
                switchboard.journalBell.wait()
                takeMail()
            } else {
                try step()
            }
        }
        try worker.end()
    }
}
