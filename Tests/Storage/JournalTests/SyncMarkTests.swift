import Raft
import Simulation
import TestSupport
import Testing

@testable import Journal

/// The mark proves the loss of a log's end, and never takes a crash for one.
@Suite struct SyncMarkTests {
    private var options: LogOptions {
        var options = LogOptions(segmentSize: 4096, preparation: .onTheSpot)
        options.marksSyncs = true
        return options
    }

    /// Six entries fill a segment.
    private func fill(_ disk: SimulatedDisk, with count: UInt64) throws {
        var log = try DurableLog.create(in: "/wal", metadata: someone, options: options, disk: disk)
        for index in 1...count {
            let entries = [entry(index, [UInt8](repeating: 1, count: 700))]
            try log.save(entries, hardState: state(term: 1, commit: index - 1), mustSync: true)
        }
    }

    private func evidence(on disk: SimulatedDisk) throws -> LogShortfall.Evidence? {
        try LogOutline(of: "/wal", disk: disk).shortfall?.evidence
    }

    private func lastSegment(on disk: SimulatedDisk) throws -> String {
        "/wal/" + (try #require(DurableLog.segmentNames(in: "/wal", disk: disk).last)).text
    }

    @Test func `after the end of a process every synced record is missed`() throws {
        let disk = SimulatedDisk()
        try fill(disk, with: 9)
        let path = try lastSegment(on: disk)
        let bytes = try contents(path, on: disk)
        let end = try #require(SyncMark.read(in: "/wal", disk: disk)).end
        #expect(try evidence(on: disk) == nil && end > 2048)
        for kept in [512, 1024, 2048] {
            try write(bytes[..<kept] + [UInt8](repeating: 0, count: 4096 - kept), to: path, on: disk)
            #expect(try evidence(on: disk) == .records(through: end))
        }
    }

    @Test(arguments: 0..<8 as Range<UInt64>)
    func `after a loss of power a segment that is cut or deleted shows`(seed: UInt64) throws {
        let before = SimulatedDisk()
        try fill(before, with: 9)
        let disk = before.afterCrash(seed: seed)
        let path = try lastSegment(on: disk)
        try write(Array(try contents(path, on: disk)[..<3072]), to: path, on: disk)
        #expect(try evidence(on: disk) == .size(4096))
        try disk.remove(path)
        #expect(try evidence(on: disk) == .segment(1))
    }

    @Test(arguments: [nil, 6000] as [UInt64?])
    func `no crash looks like a loss, nor does a second one during the repair`(freeBytes: UInt64?) throws {
        let whole = SimulatedDisk()
        try fill(whole, with: 14)
        var repairs = 0
        for step in 0...whole.steps {
            let first = SimulatedDisk()
            if let freeBytes { first.report(freeBytes: freeBytes) }
            first.arm(.crash(step: step))
            try? fill(first, with: 14)
            for later in 0..<24 {
                let seed = UInt64(step * 24 + later)
                let second = later % 4 == 0 ? first.afterExit() : first.afterCrash(seed: seed)
                guard try DurableLog.exists(in: "/wal", disk: second) else { continue }
                #expect(try evidence(on: second) == nil, "step \(step), \(later)")
                second.arm(.crash(step: second.steps + later))
                _ = try? DurableLog.recover(in: "/wal", from: .zero, options: options, disk: second)
                let third = second.afterCrash(seed: seed)
                guard try DurableLog.exists(in: "/wal", disk: third) else { continue }
                #expect(try evidence(on: third) == nil, "step \(step), \(later)")
                repairs += third.list("/wal")?.count { $0.hasSuffix(".broken") } ?? 0
            }
        }
        #expect(repairs > 0)
    }

    @Test func `a damaged mark proves nothing, and a log that keeps none removes it`() throws {
        let disk = SimulatedDisk()
        try fill(disk, with: 2)
        var bytes = try contents("/wal/synced", on: disk)
        bytes[18] ^= 1
        try write(bytes, to: "/wal/synced", on: disk)
        #expect(try evidence(on: disk) == nil)
        _ = try DurableLog.recover(
            in: "/wal", from: .zero, options: LogOptions(segmentSize: 4096), disk: disk)
        #expect(disk.list("/wal")?.count == 1)
    }
}
