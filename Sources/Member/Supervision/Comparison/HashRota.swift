import Pacing
import Raft
import Store
import Time

/// Says when a member of etcd is asked for its hash although nothing points to a difference. Only a hash
/// shows other values under equal revisions, but etcd applies nothing while it computes one.
///
/// One member is asked in each period. The periods go by the time of day, so a start of this member neither
/// causes a hash nor puts one off. The followers take turns, because a leader that does not apply also holds
/// up leases and changes of the members. The question waits a while for the writes to pause.
struct HashRota {
    private var lastLook: Int64?
    /// Since when a hash is due, and the number of its period.
    private var owed: (since: MonotonicTime, period: Int64)?
    private var lastWrite = (revision: Int64(0), time: MonotonicTime(nanoseconds: 0))

    private static let periodSecondsMin: Int64 = 300
    /// If etcd hashes 100 MB a second, a pause takes at most a thousandth of the period.
    private static let secondsPerMegabyte: Int64 = 10
    /// The writes count as paused after this time without one.
    private static let quiet: Duration = .seconds(1)
    private static let waitMax: Duration = .seconds(30)

    /// The period doubles with the store, so the longer ones end where a shorter one does.
    static func periodSeconds(megabytes: Int64) -> Int64 {
        var seconds = periodSecondsMin
        while seconds < megabytes * secondsPerMegabyte { seconds *= 2 }
        return seconds
    }

    /// Returns the member to ask now. Has to be called at every tick.
    mutating func due(_ state: MemberState, at now: MonotonicTime) -> MemberID? {
        if state.revisions.keys != lastWrite.revision { lastWrite = (state.revisions.keys, now) }
        let seconds = Self.periodSeconds(megabytes: Int64(state.space.inUse.bytes >> 20))
        let period = state.timeOfDay / seconds
        if let last = exchange(&lastLook, with: state.timeOfDay), last / seconds != period {
            owed = (now, period)
        }
        guard let (since, period) = owed, state.leader != nil else { return nil }
        // While a member is away, the others have its clients too, and the quorum may need each of them.
        let isCheap = now - lastWrite.time >= Self.quiet && state.isWhole
        guard isCheap || now - since >= Self.waitMax else { return nil }
        owed = nil
        let etcds = state.others.map(\.id).filter { id in
            state.program(of: id).map { $0.isEtcd && $0.tellsHash } == true
        }
        let followers = etcds.filter { $0 != state.leader }
        return followers.isEmpty ? etcds.first : followers[Int(period.magnitude) % followers.count]
    }
}
