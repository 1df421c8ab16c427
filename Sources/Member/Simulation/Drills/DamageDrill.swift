import Backend
import Journal
import MVCC
import Raft
import Recovery
import Replication
import Store

/// A drill whose steps a seed draws: damage, missing snapshots, short volumes, changes of the members and
/// forced starts, together. Writes are answered between the steps, and a `LastCopyChecker` follows them.
final class DamageDrill {
    enum Step {
        case shrink, grow, shortenVolume, leaveSnapshotsOut
        case harm(Harm, isForced: Bool)
        /// The voters all lose their last answered write, unless a database or a snapshot has it.
        case cutEveryWAL
    }

    enum Harm: CaseIterable {
        /// One bit of a value that was overwritten.
        case value
        /// One bit in the name of a bucket, without which the database cannot be used.
        case structure
        case endOfWAL
    }

    private static let stepCount = 7

    private let drill: Drill
    private var chance: Chance
    private var checker: LastCopyChecker

    init(seed: UInt64, trace: Trace) throws {
        var (scenario, chance) = (Scenario.drill, Chance(seed: seed))
        (scenario.compressionSeed, scenario.snapshotCounts, scenario.segmentSize) = (seed, [6], 2 << 10)
        (scenario.walsMax, scenario.snapshotsMax) = (chance.pick([1, 1, 0]), chance.pick([1, 2]))
        scenario.flushInterval = chance.pick([20_000, 5_000_000])
        (self.chance, drill) = (chance, try Drill(.new, scenario, trace: trace))
        checker = LastCopyChecker(drill.cluster.referee, firstKey: Drill.electionKey + 1)
    }

    private var referee: Referee { drill.cluster.referee }
    private var serving: [Member] { drill.machines.filter(\.isServing) }

    /// It ends early where the members rightly wait for their operator.
    func run() throws -> String? {
        defer { drill.machines.forEach(drill.kill) }
        // Damage meets the last copy only where both have held for a while.
        if chance.happens(300) { try [Step.shortenVolume, .leaveSnapshotsOut].forEach(take) }
        for _ in 0..<Self.stepCount {
            guard referee.violation == nil, write() else { break }
            let step = drawStep()
            drill.cluster.note("operator: \(step)")
            try take(step)
        }
        return referee.violation
    }

    private func drawStep() -> Step {
        let harm = Step.harm(chance.pick(Harm.allCases), isForced: chance.happens(350))
        return chance.pick([
            .shrink, .shrink, .grow, .shortenVolume, .leaveSnapshotsOut, .cutEveryWAL, .cutEveryWAL, harm,
            harm,
            harm,
        ])
    }

    private func take(_ step: Step) throws {
        switch step {
        case .shrink:
            guard let member = serving.last(where: { $0.running?.leads == false }),
                drill.change(.remove(member.id))
            else { return }
            try drill.wipe(member)
        case .grow:
            guard let member = drill.machines.first(where: { drill.record(at: $0) == nil }),
                serving.allSatisfy({ $0.running?.keyspace.environment.damage == nil })
            else { return }
            try drill.wipe(member)
            drill.add(member)
            drill.wait(seconds: 20) { member.isServing }
        case .shortenVolume:
            // Neither has room for a second database, and the first none for a snapshot.
            for member in drill.machines { member.reportedRoom = chance.pick([1 << 10, 600 << 10]) }
        case .leaveSnapshotsOut:
            for member in drill.machines { member.isOverloaded = true }
        case .harm(let harm, let isForced): try strike(chance.pick(serving), by: harm, isForced: isForced)
        case .cutEveryWAL:
            let members = serving
            writeIntoWALsOnly()
            members.forEach(drill.kill)
            members.forEach(cutWAL)
            for member in members { member.launch() }
            drill.wait(seconds: 20) { !drill.leaders.isEmpty }
        }
    }

    /// Makes a write that is in the last segment of each WAL, and has had no time to get into other files.
    private func writeIntoWALsOnly() {
        for _ in 0..<3 {
            guard answer(checker.drawPuts()), !serving.allSatisfy({ lastWrite(of: $0) != nil }) else { break }
        }
        // Then another program leads, which the cluster forgets too.
        if chance.happens(300) { drill.passElectionOn() }
        drill.serveSurvivors()
    }

    private func strike(_ member: Member, by harm: Harm, isForced: Bool) throws {
        if harm == .value, let running = member.running { member.flush(running) }
        let applied = member.running.map(checker.writes) ?? []
        drill.kill(member)
        // The others are lost for good.
        if isForced { try drill.machines.filter { $0 !== member }.forEach(drill.wipe) }
        switch harm {
        case .value: try flip(checker.overwrittenTag, of: member)
        case .structure: try flip(Array("members_removed".utf8), of: member)
        case .endOfWAL: cutWAL(of: member)
        }
        let before = try checker.writesInFiles(of: drill.machines)
        if isForced { member.addForceFlag() }
        member.launch()
        drill.wait(seconds: 12) { member.isServing && !drill.leaders.isEmpty }
        member.isForced = false
        try checker.checkThatFiles(of: drill.machines, keep: before)
        guard harm == .value else { return }
        referee.expect(member.isServing, "member \(member.place) does not serve, for one damaged old value")
        if let running = member.running { checker.check(running, has: applied) }
    }

    /// Flips a bit wherever the database has these bytes, also on free pages.
    private func flip(_ text: [UInt8], of member: Member) throws {
        var copy = try DirectoryCopy(of: member)
        for place in copy.files[DirectoryCopy.database]?.ranges(of: text) ?? [] {
            copy.files[DirectoryCopy.database]?[place.lowerBound + 2] ^= 1
        }
        try member.replaceFiles(by: copy)
        member.hasFlippedBit = true
    }

    /// Cuts the WAL within the record of its last write of a key. A compressed one has several writes, and a
    /// part of it would show their tags, although nothing can be read of it.
    private func cutWAL(of member: Member) {
        guard let (path, offset) = lastWrite(of: member) else { return }
        member.disk.damage(path) { bytes in
            var (start, end) = (0, 0)
            while end <= offset {
                let size = bytes[end..<end + 7].reversed().reduce(0) { $0 << 8 | Int($1) }
                (start, end) = (end, end + 8 + (size + 7) / 8 * 8)
            }
            bytes.removeLast(bytes.count - start - 16)
        }
    }

    /// Where the last segment of the WAL has its last write of a key, if it has one.
    private func lastWrite(of member: Member) -> (path: String, offset: Int)? {
        let name = member.disk.files(in: member.directory.wal).last { $0.hasSuffix(".wal") }
        guard let path = name.map({ member.directory.wal + "/" + $0 }),
            let bytes = try? member.disk.content(of: path)
        else { return nil }
        return checker.tags(in: bytes).last.map { (path, $0.offset) }
    }

    /// Makes so many writes that a segment is purged. Returns false if no leader takes them.
    private func write() -> Bool {
        drill.wait(seconds: 15) {
            drill.leaders.first.map { leader in
                drill.machines.allSatisfy { drill.record(at: $0) == nil || $0.follows(leader) }
            } == true
        }
        serving.forEach(drill.publish)
        guard (0..<3).allSatisfy({ _ in answer(checker.drawPuts()) }) else { return false }
        drill.serveSurvivors()
        return true
    }

    /// Returns as soon as all members that serve have applied the Puts, or false if they do not.
    private func answer(_ puts: [Operation.Put]) -> Bool {
        guard let leader = drill.leaders.first, let running = leader.running else { return false }
        let revision = running.keyspace.currentRevision + Int64(puts.count)
        let entries = puts.map { put in
            let id = running.ids.draw()
            return ProposedEntry(tag: id, data: Operation.put(put).entry(id: id))
        }
        leader.tell(.propose(entries), in: running)
        let isAnswered = drill.wait(seconds: 2, step: 2_000) {
            serving.allSatisfy { $0.running?.keyspace.currentRevision == revision }
        }
        if isAnswered { checker.answered(puts, through: revision) }
        return isAnswered
    }
}
