import Pacing
import Testing

@Suite struct MemoryBudgetTests {
    @Test(arguments: MemoryBudget.Buffer.allCases)
    func `a buffer shrinks under a small limit, and not under 2 GiB`(buffer: MemoryBudget.Buffer) {
        let full = MemoryBudget()[buffer]
        #expect(MemoryBudget(limit: 2 << 30)[buffer] == full)
        #expect(MemoryBudget(limit: 128 << 20)[buffer] <= full / 4)
        #expect(MemoryBudget(limit: 1)[buffer] >= 1 << 20)
    }

    @Test(arguments: [(128, 256_000), (2048, 30_000)])
    func `small records count for their memory where that is short`(mebibytes: Int, backlog: Int) {
        let pacer = Pacer(PacingLimits(memory: MemoryBudget(limit: mebibytes << 20))) { .zero }
        var compaction = PacedCompaction(pacer)
        _ = compaction.flushed((1500, 45_000), deleting: (500, 15_000), onPages: 1, .onTime)
        #expect(pacer.backlog(of: .compaction) == backlog)
    }

    @Test(arguments: [128, 300, 1024, 4096])
    func `a burst takes at most half of the limit`(mebibytes: Int) {
        let memory = MemoryBudget(limit: mebibytes << 20)
        #expect(memory.burstSize <= mebibytes << 19)
        #expect(PacingLimits(memory: memory).bound(of: .flush) <= memory[.unflushed])
    }
}
