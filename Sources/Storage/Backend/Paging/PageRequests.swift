import Synchronization

/// Pages that another thread reads for one that must not wait for the disk.
package final class DiskRead: Sendable {
    package enum State: UInt8, AtomicRepresentable, Sendable { case pending, done, failed, cancelled }

    private let present = Atomic(State.pending)

    package init() {}

    package var state: State { present.load(ordering: .acquiring) }

    package func end(as state: State) { present.store(state, ordering: .releasing) }
}

/// The reads that wait for the `PageLoader`. They take turns request by request, so that a Get does not wait
/// for a list. Each belongs to a call that holds a part of the budget of memory, which bounds their number.
package final class PageRequests: Sendable {
    struct Job {
        let read: DiskRead
        let file: Generation
        var requests: ArraySlice<Extent>
        let ended: @Sendable () -> Void
    }

    /// Makes the loader's thread call `PageLoader.step`.
    let wake: @Sendable () -> Void
    /// The next job is the last of `due`, and then the first of `later`.
    private let jobs = Mutex<(due: [Job], later: [Job])>(([], []))

    package init(wake: @escaping @Sendable () -> Void) { self.wake = wake }

    /// `ended` is called on the loader's thread, unless the read is cancelled.
    package func add(_ pages: MissingPages, ended: @escaping @Sendable () -> Void) -> DiskRead {
        let job = Job(
            read: DiskRead(), file: pages.file, requests: pages.extents.asRequests[...], ended: ended)
        append(job)
        wake()
        return job.read
    }

    func append(_ job: Job) { jobs.withLock { $0.later.append(job) } }

    func next() -> Job? {
        jobs.withLock { jobs in
            if jobs.due.isEmpty { jobs = (jobs.later.reversed(), []) }
            return jobs.due.popLast()
        }
    }
}
