import Glibc
import Invariants

/// A thread waits here for another, such as the flush thread. It is a mutex with a condition variable.
@safe package final class Gate: @unchecked Sendable {
    // Sendable: pthread objects are made to be shared; their addresses never change.
    private let mutex: UnsafeMutablePointer<pthread_mutex_t>
    private let condition: UnsafeMutablePointer<pthread_cond_t>

    package init() {
        unsafe mutex = .allocate(capacity: 1)
        unsafe condition = .allocate(capacity: 1)
        let codes = unsafe (pthread_mutex_init(mutex, nil), pthread_cond_init(condition, nil))
        invariant(codes == (0, 0), "The system could not make a mutex or a condition variable.")
    }

    deinit {
        unsafe pthread_cond_destroy(condition)
        unsafe pthread_mutex_destroy(mutex)
        unsafe condition.deallocate()
        unsafe mutex.deallocate()
    }

    /// Waits until `isOpen` answers true; it is asked again after each `announce`.
    package func wait(until isOpen: () -> Bool) {
        unsafe pthread_mutex_lock(mutex)
        while !isOpen() { unsafe pthread_cond_wait(condition, mutex) }
        unsafe pthread_mutex_unlock(mutex)
    }

    /// Wakes the waiting thread, which asks again whether the gate is open.
    package func announce() {
        unsafe pthread_mutex_lock(mutex)
        unsafe pthread_cond_broadcast(condition)
        unsafe pthread_mutex_unlock(mutex)
    }
}
