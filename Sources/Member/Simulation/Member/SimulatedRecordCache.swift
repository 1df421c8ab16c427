import Backend
import MVCC

/// The memory of a member as its event loop sees it. In every second run records vanish from it all the
/// time, and take a while to be read again.
final class SimulatedRecordCache: RecordCache {
    /// The longest time of a read, in microseconds.
    private static let readTimeMax: UInt64 = 4_000
    /// The same for a few beside careless clients, which cancel calls meanwhile.
    private static let slowReadTimeMax: UInt64 = 500_000

    private unowned let member: Member
    private let boot: BootID
    private var chance: Chance
    /// Whether the run has such a memory.
    let losesRecords: Bool
    private(set) var isCold: Bool
    /// The revisions of a walk that are read together.
    private let windowLength: Int64
    /// By their main revisions: the records that were read since the last loss, and those that were missed.
    private var loaded: Set<Int64> = []
    private var missing: [Int64] = []
    private var reads: [(read: DiskRead, records: [Int64], due: Moment)] = []
    private var slowReads: [(read: DiskRead, time: Range<Moment>, peer: String?)] = []

    init(_ member: Member, _ boot: BootID) {
        (self.member, self.boot) = (member, boot)
        let scenario = member.cluster.scenario
        chance = Chance(seed: scenario.seed ^ 0x6363_6363_6363_6363)
        losesRecords = chance.happens(500) && scenario.lasting == nil
        (isCold, windowLength) = (losesRecords, chance.pick([4, 16, 64]))
        chance = Chance(seed: chance.next() ^ UInt64(boot.member) << 32 ^ UInt64(boot.number))
    }

    /// Has to be called at the beginning of each pass.
    func advance() {
        guard losesRecords else { return }
        if chance.happens(10) { (loaded, isCold) = ([], chance.happens(800)) }
        let now = member.cluster.now
        for (read, records, due) in reads where due <= now && read.state == .pending {
            loaded.formUnion(records)
            read.end(as: chance.happens(10) ? .failed : .done)
        }
        if reads.contains(where: { $0.read.state == .cancelled }) {
            member.cluster.count(.diskReadIsCancelled)
        }
        reads.removeAll { $0.read.state != .pending }
    }

    /// Draws whether the database is defragmented now, which is most telling while a read waits.
    func drawsDefragmentation() -> Bool { !reads.isEmpty && chance.happens(30) }

    /// Notes the client for whose call a read is.
    func attribute(_ wait: DiskWait, to peer: String) {
        if let place = slowReads.lastIndex(where: { $0.read === wait.read }) { slowReads[place].peer = peer }
    }

    /// The microseconds of a client's own slow reads that lie wholly within a span.
    func slowReadTime(of peer: String, within span: Range<Moment>) -> UInt64 {
        slowReads.filter { $0.peer == peer && span.contains($0.time) }
            .reduce(0) { $0 + ($1.time.upperBound - $1.time.lowerBound) }
    }

    func sample(_ record: Revision) { isCold = losesRecords && chance.happens(100) }

    func holds(_ records: [Revision]) -> Bool {
        let lacking = records.map(\.main).filter { !loaded.contains($0) }
        missing += lacking
        return lacking.isEmpty
    }

    func reach(from: Revision, through: Revision) -> ClosedRange<Revision>? {
        let window = (from.main...from.main + windowLength).map { Revision(main: $0) }
        return holds(window.filter { $0 <= through })
            ? window[window.count / 2]...window[window.count - 1] : nil
    }

    func readMissing() -> DiskRead? {
        let isSlow = member.cluster.scenario.isCrowded && member.cluster.phase == .wild && chance.happens(100)
        let (read, time) = (DiskRead(), chance.skewed(10, isSlow ? Self.slowReadTimeMax : Self.readTimeMax))
        reads.append((read, exchange(&missing, with: []), member.cluster.now + time))
        if isSlow { slowReads.append((read, member.cluster.now..<member.cluster.now + time, nil)) }
        member.plan(.ring(boot, .loop), in: time)
        member.cluster.count(.readWaitsForTheDisk)
        return read
    }

    func forgetMissing() { missing = [] }
}
