import Services
import Testing

@testable import Server

/// Sizes are in MiB.
@Suite struct ReclaimPolicyTests {
    private func policy(used: Int64, free: Int64 = 0) -> ReclaimPolicy {
        ReclaimPolicy(
            BackendSize(total: (used + free) << 20, inUse: used << 20, capacity: .max), quota: 2 << 30)
    }

    private func verdict(used: Int64, free: Int64, growth: Int64 = 0, disk: Int64 = 9999)
        -> ReclaimPolicy.Verdict
    {
        policy(used: used, free: free).verdict(growth: growth << 20, in: .seconds(1), diskFree: disk << 20)
    }

    @Test func `a file is rewritten when half of it and 64 MiB are free`() {
        #expect(verdict(used: 100, free: 100) == .reclaim)
        #expect(verdict(used: 100, free: 99) == .keep)
        #expect(verdict(used: 1, free: 64) == .reclaim)
        #expect(verdict(used: 1, free: 63) == .keep)
    }

    @Test func `it waits for a compaction, for a burst of writes, and for room on the disk`() {
        #expect(verdict(used: 512, free: 600, growth: -1) == .keep)
        #expect(verdict(used: 512, free: 600, growth: 2) == .reclaim)
        #expect(verdict(used: 512, free: 600, growth: 3) == .keep)
        #expect(verdict(used: 512, free: 600, disk: 640) == .reclaim)
        #expect(verdict(used: 512, free: 600, disk: 639) == .diskFull)
    }

    @Test func `a member has room up to three quarters of its quota`() {
        #expect(policy(used: 1536).hasRoom)
        #expect(!policy(used: 1537).hasRoom)
    }
}
