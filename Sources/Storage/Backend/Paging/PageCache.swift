import CPlatform
import Invariants
import Synchronization

/// What is known of whether the kernel has a database in memory. All threads share it.
///
/// Asking the kernel costs more than a small read. So readers ask only while the database is cold. It becomes
/// cold when a page is found missing, and warm when a `Warming` has found all pages in use in memory.
package final class PageCache: Sendable {
    /// A view that was open for so many nanoseconds may have waited for the disk.
    private static let slowViewTime: Int64 = 250_000

    /// Whether the kernel may be asked which pages it has. If not, readers simply wait for the others.
    package let isVisible = platform_has_mincore()
    /// Set when the file system turns out to have a cache of its own, and fills the kernel's only for a map.
    let isFilledOnlyByMap = Atomic(false)

    private let cold = Atomic(false)
    private let stalled = Atomic(false)
    private let observer = StoredCallback<@Sendable () -> Void>()
    private let reads = Atomic<UInt64>(0)
    private let bytes = Atomic<UInt64>(0)

    /// Whether readers have to ask the kernel.
    package var isCold: Bool { mayLackPages || isDiskStalled }

    var mayLackPages: Bool { cold.load(ordering: .relaxed) }

    /// A warm database makes one reader wait after an eviction. On a disk that stalls that wait has no end,
    /// so the database counts as cold whatever a `Warming` has found.
    package var isDiskStalled: Bool {
        get { stalled.load(ordering: .relaxed) }
        set { if stalled.exchange(newValue, ordering: .relaxed) != newValue { observer.body?() } }
    }

    /// The reads of the disk for requests, compactions and warming, and their bytes.
    package var totals: (reads: UInt64, bytes: UInt64) {
        (reads.load(ordering: .relaxed), bytes.load(ordering: .relaxed))
    }

    /// Has `body` called whenever the database becomes cold or a stall ends, on a thread that may hold any
    /// lock.
    func onCold(_ body: @escaping @Sendable () -> Void) { observer.set(body) }

    package func markCold() {
        if !mayLackPages, !cold.exchange(true, ordering: .relaxed) { observer.body?() }
    }

    func markWarm() { cold.store(false, ordering: .relaxed) }

    func countRead(of size: Int) {
        reads.add(1, ordering: .relaxed)
        bytes.add(UInt64(size), ordering: .relaxed)
    }

    /// Notices that the kernel has taken pages away. `began` is a time of the monotonic clock.
    func viewEnded(since began: Int64) {
        guard !isCold, platform_monotonic_ns() - began > Self.slowViewTime else { return }
        if platform_thread_has_faulted() != 0 { markCold() }
    }
}
