import Glibc
import Pacing
import Synchronization
import Testing

@Suite struct `Work on several threads` {
    @Test(arguments: [1, 2, 16]) func `the results are in the order of the elements`(threads: Int) {
        let halve: @Sendable (Int) -> Int? = { $0 % 2 == 0 ? $0 / 2 : nil }
        for count in [0, 1, 3, 1000] {
            #expect(Array(0..<count).map(onThreads: threads, halve) == (0..<count).map(halve))
        }
    }

    @Test func `all threads work at the same time`() {
        let arrived = Atomic(0)
        let threads = Array(0..<8).map(onThreads: 8) { _ in
            arrived.add(1, ordering: .relaxed)
            while arrived.load(ordering: .relaxed) < 8 { sched_yield() }
            return pthread_self()
        }
        #expect(Set(threads).count == 8)
    }

    @Test func `work has one thread while it keeps up, and all before writes are slowed`() {
        let (limits, work) = (PacingLimits(processors: 16), Pacer.Work.snapshot)
        let start = limits.slowingStart(of: work)
        let backlogs = [0, start * 3 / 4 - 1, start * 3 / 4, start - 1, 9 * start]
        #expect(backlogs.map { limits.threads(for: work, behind: $0) } == [1, 1, 2, 8, 8])
        #expect(PacingLimits(processors: 1).threads(for: work, behind: start) == 1)
    }
}
