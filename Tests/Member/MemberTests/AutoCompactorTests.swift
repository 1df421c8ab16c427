import Journal
import TestSupport
import Testing

@testable import Recovery
@testable import RunningMember
@testable import Supervision

@Suite struct AutoCompactorTests {
    let start = MonotonicTime(nanoseconds: 0)

    /// Looks every `step` for `count` steps, one revision written per step; the compactions made.
    private func run(
        _ mode: AutoCompactor.Mode, step: Duration, count: Int, restartsEvery: Int = .max,
        isLeader: (Int) -> Bool = { _ in true }
    ) -> [(step: Int, revision: Int64)] {
        var compactor = AutoCompactor(mode: mode, now: start)
        var made: [(Int, Int64)] = []
        var saved = RevisionSamples()
        for number in 1...count {
            let now = start + step * number
            let revisions = Revisions(keys: Int64(number), compaction: made.last?.1)
            defer {
                saved = compactor.unsaved.take() ?? saved
                if number % restartsEvery == 0 {
                    compactor = AutoCompactor(mode: mode, saved: saved, now: now)
                }
            }
            if let target = compactor.due(at: now, revisions, isLeader: isLeader(number)) {
                made.append((number, target))
                compactor.finished(at: now, succeeded: true)
            }
        }
        return made
    }

    @Test func `periodic mode waits a whole period and then keeps exactly that much`() {
        let made = run(.periodic(.seconds(3600)), step: .seconds(360), count: 40)
        #expect(made.map(\.step) == [11, 21, 31])
        #expect(made.map(\.revision) == [1, 11, 21])
    }

    @Test func `a period above an hour is looked at every hour`() {
        let made = run(.periodic(.seconds(2 * 3600)), step: .seconds(360), count: 60)
        #expect(made.map(\.step) == [21, 31, 41, 51])
        #expect(made.map(\.revision) == [1, 11, 21, 31])
    }

    @Test func `revision mode keeps that many revisions every five minutes`() {
        let made = run(.revision(10), step: .seconds(60), count: 31)
        #expect(made.map(\.step) == [15, 20, 25, 30])
        #expect(made.map(\.revision) == [5, 10, 15, 20])
    }

    @Test func `a member that does not lead never compacts, but does at once when it leads`() {
        let idle = run(.periodic(.seconds(3600)), step: .seconds(360), count: 40, isLeader: { _ in false })
        #expect(idle.isEmpty)
        let made = run(.periodic(.seconds(3600)), step: .seconds(360), count: 40, isLeader: { $0 > 20 })
        #expect(made.map(\.step) == [21, 31] && made.map(\.revision) == [11, 21])
    }

    @Test func `no leader and no process has to last for a period`() {
        let period = AutoCompactor.Mode.periodic(.seconds(100))
        let led = run(period, step: .seconds(10), count: 100, isLeader: { $0 % 21 < 7 })
        let restarted = run(period, step: .seconds(10), count: 100, restartsEvery: 7)
        for made in [led, restarted] {
            #expect(made.count >= 4 && made.allSatisfy { $0.step - Int($0.revision) == 10 })
        }
    }

    @Test func `samples of data that was replaced remove nothing`() {
        var saved = RevisionSamples()
        saved.all = [.init(age: .seconds(900), revision: 3), .init(age: .seconds(800), revision: 50)]
        var compactor = AutoCompactor(mode: .periodic(.seconds(100)), saved: saved, now: start)
        #expect(compactor.due(at: start, Revisions(keys: 9), isLeader: true) == nil)
        #expect(compactor.due(at: start + .seconds(90), Revisions(keys: 60), isLeader: true) == nil)
        #expect(compactor.due(at: start + .seconds(100), Revisions(keys: 70), isLeader: true) == 9)
    }

    @Test func `a file of samples is read whole or not at all`() throws {
        let scratch = Scratch()
        let (directory, disk) = (DataDirectory(root: scratch.path, wal: ""), SystemDisk())
        try disk.createDirectory(directory.member)
        #expect(RevisionSamples(in: directory, on: disk) == RevisionSamples())
        var samples = RevisionSamples()
        samples.all = [.init(age: .milliseconds(900_500), revision: 3), .init(age: .zero, revision: 50)]
        try samples.save(in: directory, on: disk)
        #expect(RevisionSamples(in: directory, on: disk) == samples)
        let whole = readFile(directory.member + "/revisions")
        for place in whole.indices {
            var damaged = whole
            damaged[place] ^= 1
            writeFile(directory.member + "/revisions", damaged)
            #expect(RevisionSamples(in: directory, on: disk) == RevisionSamples())
        }
    }

    @Test func `a failure is tried again at the next look, an unchanged revision is not`() {
        var compactor = AutoCompactor(mode: .revision(5), now: start)
        #expect(compactor.due(at: start + .seconds(300), Revisions(keys: 20), isLeader: true) == 15)
        compactor.finished(at: start + .seconds(300), succeeded: false)
        #expect(compactor.due(at: start + .seconds(600), Revisions(keys: 20), isLeader: true) == 15)
        compactor.finished(at: start + .seconds(600), succeeded: true)
        let compacted = Revisions(keys: 20, compaction: 15)
        #expect(compactor.due(at: start + .seconds(900), compacted, isLeader: true) == nil)
    }
}
