import Glibc
import Invariants
import Synchronization

/// A lock for many readers or one writer. A waiting writer comes before new readers, so that constant reads
/// do not keep the apply thread waiting. It is locked for microseconds, and never during a system call that
/// waits for a disk.
@safe final class ReadWriteLock: @unchecked Sendable {
    // Sendable: the pthread lock is made to be shared; its address never changes.
    private let lock: UnsafeMutablePointer<pthread_rwlock_t>
    /// How many writers have had to wait so far, and how many of those have got the lock.
    private let blocked = Atomic<UInt64>(0)
    private let admitted = Atomic<UInt64>(0)

    init() {
        unsafe lock = .allocate(capacity: 1)
        var attributes = pthread_rwlockattr_t()
        unsafe pthread_rwlockattr_init(&attributes)
        // PTHREAD_RWLOCK_PREFER_WRITER_NONRECURSIVE_NP; glibc's default starves writers.
        unsafe pthread_rwlockattr_setkind_np(&attributes, 2)
        let code = unsafe pthread_rwlock_init(lock, &attributes)
        invariant(code == 0, "The system could not make a read-write lock: error \(code).")
        unsafe pthread_rwlockattr_destroy(&attributes)
    }

    deinit {
        unsafe pthread_rwlock_destroy(lock)
        unsafe lock.deallocate()
    }

    @inline(__always)
    func read<R: ~Copyable, E: Error>(_ body: () throws(E) -> R) throws(E) -> R {
        let code = unsafe pthread_rwlock_rdlock(lock)
        invariant(code == 0, "The system could not lock for reading: error \(code).")
        defer { unsafe pthread_rwlock_unlock(lock) }
        return try body()
    }

    @inline(__always)
    func write<R: ~Copyable, E: Error>(_ body: () throws(E) -> R) throws(E) -> R {
        if unsafe pthread_rwlock_trywrlock(lock) != 0 { waitToWrite() }
        defer { unsafe pthread_rwlock_unlock(lock) }
        return try body()
    }

    /// As `write`, but the writers that wait already come first.
    ///
    /// A thread that writes again and again would otherwise take the lock back each time before a waiting one
    /// has woken up, and its short holds would act as one long one.
    func writeAfterOthers<R>(_ body: () -> R) -> R {
        let ahead = blocked.load(ordering: .relaxed)
        while admitted.load(ordering: .relaxed) < ahead { sched_yield() }
        return write(body)
    }

    var hasWaitingWriter: Bool { admitted.load(ordering: .relaxed) < blocked.load(ordering: .relaxed) }

    private func waitToWrite() {
        blocked.add(1, ordering: .relaxed)
        let code = unsafe pthread_rwlock_wrlock(lock)
        invariant(code == 0, "The system could not lock for writing: error \(code).")
        admitted.add(1, ordering: .relaxed)
    }
}
