import Invariants
import Net

/// The flow-control window of a connection for the bytes of the other side. It grows with the link.
///
/// A sender gets at most one window through in a round trip. So the window follows what has arrived within
/// two round trips, with as much again to spare. The round trip is the time until the first SETTINGS are
/// acknowledged: that needs no ping, includes any TCP proxy, and is over before bulk data can delay it.
struct ReceiveWindow {
    /// Below this round trip the initial window carries more than 2 Gbit/s, and stays as it is.
    private static let roundTripMin = Duration.milliseconds(4)
    /// A first acknowledgement that comes later shows a busy sender, and not its distance.
    private static let roundTripMax = Duration.milliseconds(500)
    /// The time without bulk data after which the window goes back to its initial size.
    private static let idleTime = Duration.seconds(2)

    /// The bytes that the other side may send after a WINDOW_UPDATE.
    private(set) var size: Int
    private let initialSize: Int
    private let greeted: MonotonicTime
    private var roundTrip: Duration?
    /// The bytes that have arrived in the present two round trips.
    private var sample: (began: MonotonicTime, bytes: Int)
    /// The size that the link can use, and when it last used more than the initial one.
    private var demand: (size: Int, seen: MonotonicTime)?

    init(size: Int, now: MonotonicTime) {
        (self.size, initialSize, greeted, sample) = (size, size, now, (now, 0))
    }

    mutating func settingsAcknowledged(at now: MonotonicTime) {
        roundTrip = roundTrip ?? min(now - greeted, Self.roundTripMax)
    }

    /// Whether the link has lately carried so much that the initial size would slow it down.
    func isInDemand(at now: MonotonicTime) -> Bool { demand.map { now - $0.seen < Self.idleTime } ?? false }

    /// Counts the bytes that have arrived since the last WINDOW_UPDATE.
    mutating func measure(_ bytes: Int, at now: MonotonicTime) {
        guard let roundTrip, roundTrip >= Self.roundTripMin else { return }
        if !isInDemand(at: now) { demand = nil }
        if now - sample.began > roundTrip * 2 { sample = (now, 0) }
        sample.bytes += bytes
        if sample.bytes >= initialSize { demand = (max(demand?.size ?? 0, 2 * sample.bytes), now) }
    }

    /// Returns the increment of the WINDOW_UPDATE for these bytes. A window that was granted cannot be taken
    /// back, so it shrinks only by what the other side has used.
    mutating func renew(_ bytes: Int, growthMax: Int) -> Int {
        invariant(growthMax >= 0, "A window was to become smaller than its initial size.")
        let left = size - bytes
        size = max(left, min(demand?.size ?? initialSize, initialSize + growthMax))
        return size - left
    }
}
