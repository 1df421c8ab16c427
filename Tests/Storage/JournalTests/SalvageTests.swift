import Raft
import Simulation
import TestSupport
import Testing

@testable import Journal

/// Each sector of a log of three segments is damaged in turn.
@Suite struct SalvageTests {
    private let entries = (1...60).map { entry($0, [UInt8](repeating: UInt8(100 + $0), count: 150)) }

    private func writeLog() throws -> SimulatedDisk {
        let disk = SimulatedDisk()
        var options = LogOptions(segmentSize: 5000, preparation: .onTheSpot)
        options.marksSyncs = true
        var log = try DurableLog.create(in: "/wal", metadata: someone, options: options, disk: disk)
        for each in entries {
            try log.save([each], hardState: state(term: 1, commit: each.index.rawValue - 1), mustSync: true)
        }
        try log.close()
        return disk
    }

    @Test(arguments: [false, true])
    func `nothing is made up, and a hole before the state costs nothing`(isMisplaced: Bool) throws {
        let sound = try writeLog()
        var harmless = 0
        for name in try DurableLog.segmentNames(in: "/wal", disk: sound) {
            let path = "/wal/" + name.text
            let bytes = try contents(path, on: sound)
            for start in stride(from: 0, through: bytes.count - 512, by: 512) {
                var damaged = bytes
                damaged[start..<(start + 512)] =
                    isMisplaced ? bytes[abs(start - 512)...].prefix(512) : .init(repeating: 0, count: 512)
                let disk = sound.afterExit()
                try write(damaged, to: path, on: disk)
                let salvage = LogSalvage(of: "/wal", after: entries[54].id, disk: disk)
                #expect(entries[55...].starts(with: salvage.entries(on: disk)))
                #expect(salvage.promises == nil || salvage.promises?.last == entries.last?.id)
                guard name.sequence < 2 else { continue }
                #expect(salvage.kept == entries.last?.id && salvage.promises != nil && salvage.isExhaustive)
                harmless += 1
            }
        }
        #expect(harmless >= 18)
    }

    @Test func `records behind a sector of zeros are copied before they are erased`() throws {
        let disk = try writeLog()
        let path = "/wal/" + (try #require(DurableLog.segmentNames(in: "/wal", disk: disk).last)).text
        var bytes = try contents(path, on: disk)
        bytes[4096..<4608] = bytes[512..<1024]
        try write(bytes, to: path, on: disk)
        let options = LogOptions(segmentSize: 5000, preparation: .onTheSpot)
        _ = try DurableLog.recover(in: "/wal", from: .zero, options: options, disk: disk)
        #expect(try contents(path + ".broken", on: disk) == bytes)
    }
}

extension LogSalvage {
    func entries(on disk: SimulatedDisk) -> [Entry] {
        var found: [Entry] = []
        let isWhole = forEachPortion(in: "/wal", disk: disk) { found += $0 }
        #expect(isWhole && found.last?.id ?? kept == kept)
        return found
    }
}
