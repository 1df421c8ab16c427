import Pacing
import Synchronization

/// A clock that a test moves by hand.
package final class ManualClock: Sendable {
    private let time = Mutex(Duration.seconds(100))

    package init() {}

    package var now: Duration {
        get { time.withLock { $0 } }
        set { time.withLock { $0 = newValue } }
    }

    /// A pacer that goes by this clock.
    package func makePacer(_ limits: PacingLimits = PacingLimits()) -> Pacer { Pacer(limits) { self.now } }
}
