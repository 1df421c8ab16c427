import Journal
import Net
import Raft
import Replication

/// Gives the `JournalWorker` its mailbox, and delivers its outbox as a guest of the other workers.
package struct JournalDriver: ~Copyable {
    /// Nil once the WAL is closed.
    private var worker: JournalWorker?
    private let switchboard: Switchboard
    private let guests: GuestTurns
    private var outbox = Outbox()
    private var batch: [JournalInput] = []
    private var doneCount = 0

    /// `archiveClaims` returns the indexes from which the archive needs the WAL. Only the free space bounds
    /// them.
    package init(
        _ log: consuming DurableLog, _ links: MemberLinks, archiveClaims: @escaping @Sendable () -> [LogIndex]
    ) {
        worker = JournalWorker(log, links, archiveClaims: archiveClaims)
        (switchboard, guests) = (links.switchboard, links.guests)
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
        switch input {
        case .write(let write):
            try worker?.save(write)
            outbox.send(.replica(.event(.persisted(write.sequence))))
        case .snapshot(let metadata): try worker?.record(metadata, into: &outbox)
        case .claims(let indexes, let followSnapshot): try worker?.keep(indexes, areBounded: !followSnapshot)
        case .stop: if let worker = worker.take() { try worker.close() }
        }
        for letter in outbox.letters {
            if case .replica(let input) = letter, guests.give(input, as: .journal) { continue }
            switchboard.deliver(letter)
        }
        outbox.removeAll()
        guests.applyLeft()
    }

    /// The journal thread. It runs until `stop` has closed the WAL.
    package mutating func run() {
        while worker != nil {
            if batch.isEmpty {
                switchboard.journalBell.wait()
                takeMail()
            } else {
                do throws(MemberFailure) { try step() } catch { return switchboard.surroundings.fail(error) }
            }
        }
    }
}
