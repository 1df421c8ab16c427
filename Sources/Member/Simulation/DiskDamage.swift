import Journal
import Net
import Raft
import Recovery
import RunningMember
import Store

/// Damages the stored files of members, several at once and in different parts.
///
/// The members that are whole stay a majority, except at the end of a run that `damagesMajority`. After a
/// loss of power the last records of a log are not zeroed, because that looks like an interrupted write.
struct DiskDamage {
    private enum Part: CaseIterable {
        case logBit, logBits, logCut, logZeroed, lastSegment, log, snapshots, state, everything
        /// The scrubber of the running member finds it.
        case scrubbedLog
    }

    private var chance: Chance
    /// The member that was cut off, so that it lacks entries when the next damage comes.
    private var laggard: Member?

    init(chance: Chance) { self.chance = chance }

    mutating func act(on cluster: Cluster) {
        guard cluster.phase == .wild else { return }
        let scenario = cluster.scenario
        let voters = cluster.members.filter { cluster.referee.model.members[$0.id] == false }
        let leader = voters.last { $0.running?.leads == true }
        let lagging = laggard.take()
        if lagging == nil, voters.count >= 3, chance.happens(400) {
            laggard = chance.pick(voters.filter { $0 !== leader })
            if let laggard { cluster.network.isolate(laggard.place) }
            return cluster.queue.add(.damage, at: cluster.now + chance.between(20_000, 500_000))
        }
        cluster.queue.add(.damage, at: cluster.now + chance.between(1_000, scenario.damageInterval))
        guard voters.count >= 3 else { return }
        let isReckless = scenario.damagesMajority && cluster.now + 3_000_000 > cluster.calmBegins
        // Beside a laggard, the damage hits those that have what it lacks, and the leader keeps a whole copy.
        let targets = voters.filter { lagging == nil || ($0 !== lagging && $0 !== leader) }
        let parts =
            lagging == nil ? Part.allCases : [.everything, .everything, .state, .log, .logCut, .logZeroed]
        for _ in 0...chance.below(3) {
            let victim = chance.pick(targets)
            let whole = voters.count { $0 !== victim && !$0.isHealing && !$0.isLost }
            guard victim.boots > 0, !victim.isRetired, !victim.isLost else { continue }
            damage(isReckless || whole > voters.count / 2 ? chance.pick(parts) : .snapshots, of: victim)
        }
        // The laggard may now be elected by those that have forgotten what it lacks.
        guard lagging != nil else { return }
        cluster.network.heal()
        if let leader { cluster.network.isolate(leader.place) }
    }

    private mutating func damage(_ part: Part, of member: Member) {
        member.cluster.note("damage: \(part) of member \(member.place)")
        member.cluster.trace.event(member.cluster.now, 42, member.place, 0)
        member.wasDamaged = true
        switch part {
        case .snapshots: return damageSnapshots(of: member)
        case .scrubbedLog:
            guard let running = member.running else { return }
            member.isHealing = true
            return member.tell(.logDamaged(reason: "damaged"), running)
        default: break
        }
        if member.running != nil { member.cluster.startLater(member) }
        let flushed = member.flushedIndex
        // A write that the kill interrupts is not marked as synced, and may be lost unnoticed.
        let isWriting = member.running?.journal?.next != nil
        member.die(chance.pick([.stopped, .killed] + (part == .logZeroed ? [] : [.powerless])))
        // Without an entry in the database, a lost log would leave no trace.
        guard flushed > LogIndex(0) else { return }
        member.disk = member.disk.afterExit()
        member.isHealing = true
        if part == .state || part == .everything {
            try? SystemDisk().remove(member.directory.database)
            damageSnapshots(of: member)
        }
        guard part != .state else { return }
        let before = try? LogOutline(of: member.directory.wal, disk: member.disk)
        damageLog(part, of: member, proven: part == .everything ? LogIndex(0) : flushed)
        // A start on a full disk leaves no mark of the syncs.
        let hasMark = member.disk.list(member.directory.wal)?.contains("synced") == true
        if part == .logZeroed, !isWriting, hasMark, let before,
            let after = try? LogOutline(of: before.directory, disk: member.disk)
        {
            member.cluster.referee.expect(
                after.last == before.last || after.shortfall != nil,
                "member \(member.place) cannot tell that its log has lost its end")
        }
    }

    /// Flips a bit in every snapshot, except one that a running member is about to install.
    private mutating func damageSnapshots(of member: Member) {
        let applied = member.running?.machine.consistentIndex ?? LogIndex(.max)
        for file in (try? member.snapshots.snapshots()) ?? [] where file.index <= applied {
            member.disk.damage(member.snapshots.path(of: file)) { flip(&$0) }
        }
    }

    /// Flipped bits are taken back if they look like a torn write. The database has the entry at `proven`.
    private mutating func damageLog(_ part: Part, of member: Member, proven: LogIndex) {
        let (folder, sound) = (member.directory.wal, member.disk.afterExit())
        let segments = (member.disk.list(folder) ?? []).filter { $0.hasSuffix(".wal") }.map {
            folder + "/" + $0
        }
        guard let newest = segments.last else { return }
        let isMarked = (try? PromiseFile(.stopped, in: member.directory, on: sound).read()) != nil
        switch part {
        case .log, .lastSegment:
            for path in part == .log ? segments : [newest] { try? member.disk.remove(path) }
            try? member.disk.syncDirectory(folder)
            return
        case .logCut, .logZeroed:
            guard let place = try? placeNearEnd(ofLog: folder, on: sound) else { return }
            member.disk.damage(newest) { bytes in
                let lost = max(0, bytes.count - place)
                bytes = bytes.dropLast(lost) + repeatElement(0, count: part == .logCut ? 0 : lost)
            }
            return
        default:
            for _ in 0..<(part == .logBit ? 1 : 3) { member.disk.damage(chance.pick(segments)) { flip(&$0) } }
        }
        if !isMarked, let outline = try? LogOutline(of: folder, disk: member.disk),
            outline.last.index >= proven
        {
            member.disk = sound
        }
    }

    /// The start of a sector, mostly among the last records, which the database does not have yet.
    /// A segment that is used again has old bytes behind them.
    private mutating func placeNearEnd(ofLog folder: String, on disk: SimulatedDisk) throws -> Int {
        var reader = try LogReader(in: folder, disk: disk)
        var end = 0
        while let record = try reader.next() { end = Int(record.offset) }
        return max(0, end - chance.below(chance.happens(700) ? 1024 : end + 1)) / 512 * 512
    }

    /// Flips a bit before the zeros at the end.
    private mutating func flip(_ bytes: inout [UInt8]) {
        guard let end = bytes.lastIndex(where: { $0 != 0 }) else { return }
        bytes[chance.below(end + 1)] ^= 1 << chance.below(8)
    }
}
