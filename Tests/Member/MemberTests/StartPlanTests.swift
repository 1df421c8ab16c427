import Glibc
import Journal
import Raft
import Store
import Testing

@testable import Recovery

/// Every situation in which a start decides about what may be the last copy of the data.
@Suite struct StartPlanTests {
    enum Harm {
        /// The last entry is gone, which the mark of the syncs proves.
        case endIsCut
        case firstEntryIsFlipped
        /// An entry that the database has, and one that it lacks.
        case appliedEntryIsFlipped, unappliedEntryIsFlipped
        case logIsMissing, syncMarkIsMissing, databaseIsMissing, databaseIsDamaged
        /// A stop has left the ids of the member.
        case wasStopped
        case wasHealing
    }

    enum Outcome { case starts, raisesRevision, refused }

    struct Situation: CustomTestStringConvertible {
        var voters: [UInt64] = [1]
        var harms: [Harm]
        var remnant: Remnant?
        var outcome: Outcome
        /// Where the newest writes are after a forced start.
        var forced: StartPlan.LastCopy

        var testDescription: String { "\(harms) among the voters \(voters)" }
    }

    static let situations: [Situation] = [
        Situation(harms: [], remnant: nil, outcome: .starts, forced: .complete),
        Situation(harms: [.logIsMissing], remnant: .unidentified, outcome: .refused, forced: .shortened),
        Situation(
            harms: [.logIsMissing, .wasStopped], remnant: .withoutLog, outcome: .refused, forced: .shortened),
        Situation(
            harms: [.endIsCut, .wasHealing], remnant: .halfHealed, outcome: .refused, forced: .shortened),
        Situation(
            harms: [.databaseIsMissing, .firstEntryIsFlipped], remnant: .withoutState, outcome: .refused,
            forced: .gone),
        Situation(
            voters: [2], harms: [.endIsCut], remnant: .ofNonVoter, outcome: .refused, forced: .shortened),
        Situation(
            voters: [1, 2, 3], harms: [.endIsCut], remnant: .ofOneAmongMany, outcome: .refused,
            forced: .shortened),
        Situation(harms: [.appliedEntryIsFlipped], remnant: .complete, outcome: .starts, forced: .complete),
        Situation(
            harms: [.unappliedEntryIsFlipped, .syncMarkIsMissing], remnant: .unexplained, outcome: .refused,
            forced: .shortened),
        Situation(
            harms: [.unappliedEntryIsFlipped], remnant: .withHole, outcome: .refused,
            forced: .shortened),
        Situation(
            harms: [.endIsCut, .databaseIsDamaged], remnant: .behindDamagedDatabase, outcome: .refused,
            forced: .inDamagedDatabase),
        Situation(harms: [.endIsCut], remnant: .cutAtSoleVoter, outcome: .raisesRevision, forced: .shortened),
        Situation(
            voters: [1, 2], harms: [.endIsCut], remnant: .cutBesideOtherVoter, outcome: .starts,
            forced: .shortened),
    ]

    private let identity = LogMetadata(memberID: MemberID(1), clusterID: 7)

    @Test func `the table has every case`() {
        #expect(Set(Self.situations.compactMap(\.remnant)) == Set(Remnant.allCases))
        #expect(Set(Self.situations.map(\.forced) + [.withCluster]) == Set(StartPlan.LastCopy.allCases))
    }

    @Test(arguments: situations)
    func `a member that nobody heals goes on only where nothing better exists`(_ situation: Situation) throws
    {
        let survey = try survey(of: situation)
        let remnant = survey.loss.map { _ in Remnant.of(survey, hasEveryEntry: survey.hasEveryEntry) }
        #expect(remnant == situation.remnant)
        #expect(outcome(survey, .heal) == situation.outcome)
        #expect(outcome(survey, .refuse) == (situation.harms.isEmpty ? .starts : .refused))
    }

    @Test(arguments: situations)
    func `a forced start raises the revision after a loss, and replaces no last copy`(_ situation: Situation)
        throws
    {
        let expected: Outcome =
            switch situation.forced {
            case .withCluster, .complete: .starts
            case .shortened: .raisesRevision
            case .inDamagedDatabase, .gone: .refused
            }
        let survey = try survey(of: situation)
        #expect(outcome(survey, .force, granted: .init(identity)) == expected)
        #expect(survey.needsSalvage == (situation.forced == .inDamagedDatabase))
    }

    @Test(arguments: [([1], false), ([1, 2], false), ([1, 2, 3], true), ([2], true)] as [([UInt64], Bool)])
    func `a sound member that is forced raises the revision only if others could commit without it`(
        voters: [UInt64], isRaised: Bool
    ) throws {
        let situation = Situation(
            voters: voters, harms: [], remnant: nil, outcome: .starts, forced: .complete)
        let plan = try StartPlan(survey(of: situation), remedy: .force, granted: nil)
        #expect(plan.bumpCause == (isRaised ? .force : nil))
    }

    @Test(arguments: situations)
    func `a member that the others heal always starts, and raises nothing`(_ situation: Situation) throws {
        let survey = try survey(of: situation)
        let plan = try StartPlan(survey, remedy: .heal, granted: .init(identity, isCovered: true))
        #expect(plan.lastCopy(survey) == .withCluster)
        #expect(plan.mark?.hasLostEntries != true && plan.bumpCause == nil)
    }

    private func outcome(
        _ survey: DirectorySurvey, _ remedy: StartPlan.Remedy, granted: StartPlan.Grant? = nil
    )
        -> Outcome
    {
        guard let plan = try? StartPlan(survey, remedy: remedy, granted: granted) else { return .refused }
        return plan.mark?.hasLostEntries == true ? .raisesRevision : .starts
    }

    /// Of entries 1 to 12, with a database at 7, and a snapshot at 3 where that is damaged.
    private func survey(of situation: Situation) throws -> DirectorySurvey {
        let home = try MemberHome(voters: situation.voters)
        try home.writeDatabase(home.id(3, 7), version: "3.5.0")
        let options = LogOptions(segmentSize: 16 << 10, preparation: .onTheSpot)
        try home.writeLog(isMarked: true, options: options) { log in
            for index: UInt64 in 6...12 {
                let entry = Entry(id: home.id(3, index), data: Array("entry-\(index).".utf8))
                try log.save([entry], hardState: home.hardState(3, index - 1), mustSync: true)
            }
        }
        for harm in situation.harms { try strike(home, by: harm) }
        return try withExtendedLifetime(home) { try home.recovery().survey() }
    }

    private func strike(_ home: MemberHome, by harm: Harm) throws {
        let (directory, disk) = (home.directory, SystemDisk())
        let segment = directory.wal + "/0000000000000000-0000000000000000.wal"
        func edit(at text: [UInt8], _ change: (inout [UInt8], Int) -> Void) throws {
            var bytes = try #require(try disk.beginning(of: segment, size: 4096))
            let place = try #require(bytes.indices.first { bytes[$0...].starts(with: text) })
            change(&bytes, place)
            try disk.replace(segment, by: bytes)
        }
        switch harm {
        case .endIsCut: try edit(at: Array("entry-12.".utf8)) { $0.removeSubrange($1...) }
        case .firstEntryIsFlipped: try edit(at: [0x10, 2, 0x18, 1]) { $0[$1 + 1] ^= 1 }
        case .appliedEntryIsFlipped: try edit(at: Array("entry-6.".utf8)) { $0[$1] ^= 1 }
        case .unappliedEntryIsFlipped: try edit(at: Array("entry-9.".utf8)) { $0[$1] ^= 1 }
        case .logIsMissing: try disk.rename(directory.wal, to: directory.root + "/away")
        case .syncMarkIsMissing: try disk.remove(directory.wal + "/synced")
        case .databaseIsMissing: try disk.remove(directory.database)
        case .databaseIsDamaged:
            try home.writeSnapshot(home.id(2, 3), version: "3.5.0")
            truncate(directory.database, 9000)
        case .wasStopped: try PromiseFile(.stopped, in: directory, on: disk).write(identity, nil)
        case .wasHealing: try PromiseFile(.healing, in: directory, on: disk).write(nil, nil)
        }
    }
}
