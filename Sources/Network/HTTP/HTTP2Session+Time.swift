import Net

/// What time does to a connection: keepalive, deadlines, readers that stall.
///
/// Deadlines have no timers of their own. The connection has one wake-up at the earliest of them; when
/// it comes, the streams are walked and the next one is found. A call that is answered in time costs one
/// comparison.
extension HTTP2Session {
    /// Walks of the streams are at least this far apart, whatever deadlines are asked for.
    private static let tickInterval: Duration = .milliseconds(5)

    private static let keepalivePing: UInt8 = 1

    /// Has `review` called for all streams in one of the next passes.
    final func reviewSoon() {
        if let host { host.wake(at: host.now + Self.tickInterval) }
    }

    /// Has to be called at the time that the session has asked its host for.
    package final func tick() {
        guard let host else { return }
        let now = host.now
        var next: MonotonicTime?
        switch mayPing ? keepalive.due(now, limits) : .rest {
        case .close:
            endReason = .silent
            return host.close()
        case .ping(let answerBy):
            submitPing(Self.keepalivePing)
            host.requestFlush()
            next = answerBy
        case .wait(let until): next = until
        case .rest: break
        }
        for stream in streams {
            if let again = review(stream, now) { next = min(next ?? again, again) }
        }
        if let next { host.wake(at: max(next, now + Self.tickInterval)) }
    }
}
