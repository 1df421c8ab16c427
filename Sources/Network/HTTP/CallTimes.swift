import Net

/// Where the time of a call went. The application fills this in from clock readings that it needs anyway. 0
/// means that a time is unknown.
package struct CallTimes {
    /// What the call waits for, or waited for last.
    package enum Waiting: UInt8 { case none, commit, readPoint }

    /// How long its client is thought to have made the same request before, in vain.
    package var tried = Duration.zero
    /// When the application began to handle the request.
    package var taken = MonotonicTime(nanoseconds: 0)
    package var waiting = Waiting.none
    /// When the wait was over.
    package var ready = MonotonicTime(nanoseconds: 0)
    /// When the entry of a write was applied.
    package var applied = MonotonicTime(nanoseconds: 0)
    /// When the application finished the call, and with which code.
    package var finished = MonotonicTime(nanoseconds: 0)
    package var code = GRPCCode.ok
}
