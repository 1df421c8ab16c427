import Synchronization
import Testing

@testable import Net

@Suite struct `Work left to guests` {
    @Test func `what is left rings for nobody, and is the owner's after a push or an announcement`() throws {
        let doorbell = try Doorbell()
        let mailbox = Mailbox<Int>(doorbell: doorbell, capacity: 2)
        var batch: [Int] = []
        #expect(mailbox.leave(1) && mailbox.leave(2) && !mailbox.leave(3))
        #expect(mailbox.hasLeft && !doorbell.wait(timeout: .zero))
        mailbox.drainLeft(into: &batch)
        #expect(batch == [1, 2])
        mailbox.announce()
        #expect(!doorbell.wait(timeout: .zero))
        for isPushed in [true, false] {
            batch = []
            #expect(mailbox.leave(4))
            if isPushed { mailbox.push(5) } else { mailbox.announce() }
            #expect(!mailbox.hasLeft && doorbell.wait(timeout: .zero))
            mailbox.drainLeft(into: &batch)
            #expect(batch.isEmpty)
            mailbox.drain(into: &batch)
            #expect(batch == (isPushed ? [4, 5] : [4]))
        }
    }

    @Test func `a loop and its guests take everything in order, and one at a time`() throws {
        let (doorbell, loan) = (try Doorbell(), LoopLoan())
        let mailbox = Mailbox<(sender: Int, number: Int)>(doorbell: doorbell, capacity: 1_000_000)
        let (senders, count) = (3, 5000)
        let loop = try EventLoop(doorbell: doorbell)
        let isTaken = Atomic(false)
        var next = [Int](repeating: 0, count: senders)
        var batch: [(sender: Int, number: Int)] = []
        var faults = 0
        func take() {
            if isTaken.exchange(true, ordering: .relaxed) { faults += 1 }
            for (sender, number) in batch {
                if next[sender] != number { faults += 1 }
                next[sender] = number + 1
            }
            batch.removeAll(keepingCapacity: true)
            // A timer of a guest wakes the loop.
            if next.allSatisfy({ $0 == count }) { loop.schedule(after: .zero) { loop.stop() } }
            isTaken.store(false, ordering: .relaxed)
        }
        loop.onWake {
            mailbox.drain(into: &batch)
            take()
        }
        loop.lend(by: loan) {
            mailbox.drainLeft(into: &batch)
            take()
        }
        for sender in 0..<senders {
            try Thread(name: "guest") {
                for number in 0..<count {
                    if mailbox.leave((sender, number)), !loan.borrow() { mailbox.announce() }
                    if number % 64 == 0 { Thread.pause(for: .microseconds(20)) }
                }
            }.detach()
        }
        loop.run()
        #expect(faults == 0)
        #expect(!loan.borrow())
    }
}
