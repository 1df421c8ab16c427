/// A thread of a running member, or several that do the same work.
package enum MemberThread: Sendable {
    /// The event loops. They run before the others, to serve metrics, and take no client until they are told.
    case loops
    case peers, catchUp, flush, snapshot, maintenance, journal, apply, replica
    /// The threads of `Switchboard.pools`.
    case pools
    /// Those that have no mailbox and change no state, such as the scrubber. `join` also stops them.
    case background
    /// It runs before the others too, and `join` also stops it.
    case archive
}

/// Runs the threads of a `MemberAssembly`: the daemon on the kernel, the simulation on its queue of events.
package protocol ThreadRunner {
    /// What `join` throws for a thread that fails. The daemon's process ends at that point instead.
    associatedtype Failure: Error

    /// The thread may begin at any time afterwards, also behind threads that are started later.
    func start(_ thread: MemberThread) throws

    /// Returns when the thread has done all that it was told before its stop.
    func join(_ thread: MemberThread) throws(Failure)
}
