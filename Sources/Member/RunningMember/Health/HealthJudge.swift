import Raft
import Replication
import Time

/// Decides at each tick whether the member serves, may lead and counts for a quorum.
///
/// It sees only whether each worker has work and has made a step. Time is counted in its own ticks, which
/// wait for no disk. So after a pause of the whole process no worker seems to hang.
struct HealthJudge {
    /// The member at one tick. The numbers are the marks of an `Activity`.
    struct Observation {
        var work: StallWatch.State
        var cluster: Availability.Observation?
        var paging: UInt64?
        var flush: UInt64?
        var loops: [UInt64?] = []
    }

    /// The ticks for which a worker has had work, and has made no step.
    private struct Standstill {
        private var mark: UInt64?
        private(set) var ticks: UInt64 = 0

        mutating func tick(_ mark: UInt64?) {
            ticks = mark != nil && mark == self.mark ? ticks + 1 : 0
            self.mark = mark
        }
    }

    private(set) var verdict = Health()
    var stalls: StallWatch
    private var availability: Availability

    private var paging = Standstill()
    private var flush = Standstill()
    private var loops: [Standstill] = []
    private let settings: MemberSettings

    private static let blockedLoopTime = Duration.seconds(1)
    private static let hangTime = Duration.seconds(3)

    init(_ settings: MemberSettings, stalls: StallWatch) {
        (self.settings, self.stalls, availability) = (settings, stalls, Availability(settings.replica.node))
    }

    /// See `Availability.lag`.
    var lag: Double { availability.lag }

    mutating func tick(_ member: Observation, at now: MonotonicTime) {

        paging.tick(member.paging)
        flush.tick(member.flush)
        if loops.count != member.loops.count { loops = member.loops.map { _ in Standstill() } }
        for (place, mark) in member.loops.enumerated() { loops[place].tick(mark) }

        if let impediment = stalls.look(member.work, at: now) { verdict.impediment = impediment }
        verdict.hungDisk = hungDisk
        verdict.hungLoop = loops.firstIndex { lasts($0.ticks, Self.hangTime) }
        verdict.isLoopBlocked = loops.contains { lasts($0.ticks, Self.blockedLoopTime) }
        guard var cluster = member.cluster else { return }
        cluster.isWALStalled = verdict.isWALStalled
        cluster.isDatabaseStalled = lasts(paging.ticks, settings.electionTimeout)
        availability.tick(cluster)
        verdict.unavailability = availability.verdict
        verdict.expectedWait = availability.expectedWait * (settings.electionTimeout / .seconds(1))
    }

    /// A large flush may take seconds on a sound disk. It counts once a probe of etcd would have timed out.
    private var hungDisk: Health.Disk? {
        if lasts(stalls.walTicks, Self.hangTime) { return .wal }
        let isFlushHung = flush.ticks >= settings.replica.limits.requestTicks
        return lasts(paging.ticks, Self.hangTime) || isFlushHung ? .database : nil
    }

    private func lasts(_ ticks: UInt64, _ time: Duration) -> Bool {
        settings.heartbeatInterval * ticks >= time
    }
}
