import MemberCore

extension Instant {
    static func + (time: Instant, duration: Duration) -> Instant {
        Instant(nanoseconds: time.nanoseconds + Int64(duration / .nanoseconds(1)))
    }
}
