import Net
import Synchronization

/// Starts the threads of snapshot transfers, and passes their events to the loop.
final class TransferEvents {
    private enum Event: Sendable {
        /// The pipe of a transfer has bytes or space for the loop.
        case woken(UInt64)
        /// The thread of the transfer has ended, with the reason if it has failed.
        case finished(UInt64, String?)
    }

    private final class Transfer {
        var thread: Thread?
        let woken: () -> Void
        let finished: (String?) -> Void

        init(woken: @escaping () -> Void, finished: @escaping (String?) -> Void) {
            self.woken = woken
            self.finished = finished
        }
    }

    private let mailbox: Mailbox<Event>
    private var transfers: [UInt64: Transfer] = [:]
    private var lastNumber: UInt64 = 0

    /// A pipe wakes the loop once until it has looked, so a transfer has at most three events waiting.
    private static let eventsMax = 4096

    init(loop: EventLoop) {
        mailbox = Mailbox(doorbell: loop.doorbell, capacity: Self.eventsMax)
        loop.onWake { [weak self] in self?.takeEvents() }
    }

    /// A new number, which identifies a transfer.
    func nextNumber() -> UInt64 {
        lastNumber += 1
        return lastNumber
    }

    func pipe(_ number: UInt64, capacity: Int) throws(NetError) -> BytePipe {
        try BytePipe(capacity: capacity) { [mailbox] in _ = mailbox.push(.woken(number)) }
    }

    /// Runs `body` on a thread of its own, and calls `finished` on the loop with its result.
    func start(
        _ number: UInt64, woken: @escaping () -> Void, _ body: @escaping @Sendable () -> String?,
        finished: @escaping (String?) -> Void
    ) throws(NetError) {
        let transfer = Transfer(woken: woken, finished: finished)
        transfer.thread = try Thread(name: "snapshot-\(number)") { [mailbox] in
            _ = mailbox.push(.finished(number, body()))
        }
        transfers[number] = transfer
    }

    private func takeEvents() {
        var batch: [Event] = []
        mailbox.drain(into: &batch)
        for event in batch {
            switch event {
            case .woken(let number): transfers[number]?.woken()
            case .finished(let number, let failure):
                guard let transfer = transfers.removeValue(forKey: number) else { continue }
                transfer.thread.take()?.join()  // it has pushed its last word
                transfer.finished(failure)
            }
        }
    }
}
