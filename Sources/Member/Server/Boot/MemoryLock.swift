import Glibc
import MemberCore

/// --memory-mlock
enum MemoryLock {
    /// Keeps every page in memory that is read or written from now on, including those of the database.
    static func take() throws(BootError) {
        // The map of the database is far larger than its file. So pages are locked when they are first used,
        // and the `PageLoader` loads those of the file.
        if mlockall(MCL_CURRENT | MCL_FUTURE | MCL_ONFAULT) == 0 { return }
        let reason = unsafe String(cString: strerror(errno))
        throw BootError.system(
            "--memory-mlock: \(reason); it needs the capability CAP_IPC_LOCK or LimitMEMLOCK=infinity")
    }
}
