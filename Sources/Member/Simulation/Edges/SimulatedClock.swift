import Synchronization

/// The time of a run, for code that takes a clock which any thread may read.
final class SimulatedClock: Sendable {
    private let microseconds = Atomic<UInt64>(0)

    var now: Duration { .microseconds(microseconds.load(ordering: .relaxed)) }

    func set(to moment: Moment) { microseconds.store(moment.microseconds, ordering: .relaxed) }
}

extension Duration {
    /// The microseconds after which an event finds that this time has passed.
    var delay: UInt64 { UInt64(Swift.max((self / .microseconds(1)).rounded(.up), 0)) }
}
