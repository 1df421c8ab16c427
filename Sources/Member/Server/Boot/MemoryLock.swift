import Glibc
import Recovery

/// --memory-mlock
enum MemoryLock {
    /// Keeps the pages of the program in memory from their first use on.
    ///
    /// Later maps are not locked. The allocator could not return freed pages, and every page of the database
    /// that is read would stay, until the member is killed. The `PageLoader` locks as many of those as fit.
    static func take() throws(BootError) {
        if mlockall(MCL_CURRENT | MCL_ONFAULT) == 0 { return }
        let reason = unsafe String(cString: strerror(errno))
        throw BootError.system(
            "--memory-mlock: \(reason); it needs the capability CAP_IPC_LOCK or LimitMEMLOCK=infinity")
    }
}
