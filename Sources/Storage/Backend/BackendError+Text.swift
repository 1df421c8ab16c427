import CLMDB
import Glibc

extension BackendError: CustomStringConvertible {
    /// The sentence an operator reads.
    package var description: String {
        switch self {
        case .locked(let path):
            "database \(path) is locked: another process uses this data directory"
        case .corrupted(let path, let offset): "database \(path) is damaged at offset \(offset)"
        case .truncated(let path, let needed, let size):
            "database \(path) ends at offset \(size), but needs \(needed) bytes"
        case .system(let call, let path, let number): "\(call) \(path): \(text(of: number))"
        case .database(let call, EIO):
            "database: \(call): \(text(of: EIO)) (LMDB says so of a full disk, too: no space left on device?)"
        case .database(let call, let code) where code > 0: "database: \(call): \(text(of: code))"
        case .database(let call, let code) where code == MDB_BAD_TXN || code == MDB_KEYEXIST:
            "database: \(call) failed with LMDB's code \(code), which points to a bug in this server and not "
                + "to the disk"
        case .database(let call, let code): "database: \(call) failed with LMDB's code \(code)"
        case .unsettled(let path, let reason): "database \(path) was replaced, but not durably: \(reason)"
        case .full: "database: no space left on device"
        case .tooManyReaders: "database: all reader slots are taken"
        case .sameProcessNumber(let path):
            "database \(path) is in use by a process of this number in another container: start it once more"
        }
    }
}

/// The system's sentence for an errno.
private func text(of number: Int32) -> String {
    // strerror's buffer is copied before any other call of this thread can reuse it.
    unsafe String(cString: strerror(number))
}
