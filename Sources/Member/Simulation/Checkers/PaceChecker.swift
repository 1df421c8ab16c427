import Replication
import RunningMember

/// Checks what a voter with a thin disk costs under a flood. A follower costs nothing, and is left behind. A
/// leader costs the heavy writers at most half of their rate, and hands over if that is not enough.
struct PaceChecker {
    /// The tenths of a second for which all disks are equal.
    private static let soundTurns = 120
    /// The tenths of a second over which a rate is taken. They span several flushes.
    private static let span = 80
    /// In microseconds: the longest call that has waited for no pause.
    private static let lightCallMax: UInt64 = 40_000

    private let scenario: LastingScenario
    private unowned let cluster: Cluster
    private var lightCalls: Int64 = 0
    /// The heavy writes so far, at each `look`.
    private var counts: [Int64] = []

    init(_ scenario: LastingScenario, in cluster: Cluster) {
        (self.scenario, self.cluster) = (scenario, cluster)
    }

    /// The first seconds of the flood are left out, in which it fills the buffers of all members.
    private var hasSettled: Bool { counts.count > Self.soundTurns && cluster.phase == .wild }
    private var isHopeless: Bool { scenario.victims != .all && scenario.thinPercent < 50 }

    /// The bytes a second of the flood while all disks were equal. Nil until that time is over.
    var soundRate: Int? {
        hasSettled ? Int(writes(until: Self.soundTurns)) * LastingScenario.valueSize * 10 / Self.span : nil
    }

    mutating func lightCallEnded(after time: UInt64, at place: Int) {
        lightCalls += 1
        // The majority needs its leader until that has handed over.
        let isHandingOver =
            isHopeless && scenario.victims == .leader && counts.count < Self.soundTurns + Self.span
        guard hasSettled, !isHandingOver else { return }
        cluster.referee.expect(time <= Self.lightCallMax, "a light write at member \(place) takes \(time) us")
    }

    /// Has to be called ten times a second.
    mutating func look() {
        counts.append(cluster.referee.model.revision - lightCalls)
        guard hasSettled else { return }
        let (sound, present) = (writes(until: Self.soundTurns), writes(until: counts.count - 1))
        let isLeftBehind = isHopeless && counts.count > Self.soundTurns + 3 * Self.span
        // A span has a flush more or less than another.
        cluster.referee.expect(
            100 * present >= (scenario.victims == .follower ? 90 : isLeftBehind ? 70 : 45) * sound,
            "a disk with \(scenario.thinPercent) % of the speed leaves \(present) of \(sound) heavy writes")
        let sendingOn = cluster.members.filter { $0.running?.status.health.unavailability != nil }.map(
            \.place)
        guard isLeftBehind || scenario.victims == .all else { return }
        cluster.referee.expect(
            sendingOn == (isHopeless ? cluster.lasting?.victims : []),
            "beside a disk with \(scenario.thinPercent) % of the speed, members \(sendingOn) send clients on")
    }

    private func writes(until turn: Int) -> Int64 { counts[turn] - counts[turn - Self.span] }
}
