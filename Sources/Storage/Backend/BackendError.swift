import Glibc

/// Why the database could not be opened, read or written.
package enum BackendError: Error, Equatable {
    /// Another open of the same database, in another process or in this one, holds `path` + ".lock".
    case locked(path: String)
    /// The file is not an LMDB database of this version, or what lies at byte `offset` is damaged; 0 where
    /// the place is not known.
    case corrupted(path: String, offset: Int)
    /// The file ends before a page that is in use.
    case truncated(path: String, needed: Int, size: Int)
    /// A call of the C library failed; `call` is its name.
    case system(call: String, path: String, errno: Int32)
    /// An LMDB call failed; `code` is its result (negative: lmdb.h, positive: errno).
    case database(call: String, code: Int32)
    /// Another file was renamed over the open one, and a step behind that has failed. What is written from
    /// now on may be in no file after a restart.
    case unsettled(path: String, reason: String)
    /// The disk or the address space has no room; the transaction was rolled back.
    case full
    /// All reader slots (1024) are taken.
    case tooManyReaders
    /// A process of another container has this one's number and reads the database: LMDB tells readers apart
    /// by it. Another process of the same program can read.
    case sameProcessNumber(path: String)

    /// Whether the file itself is damaged.
    package var isDamage: Bool {
        switch self {
        case .corrupted, .truncated: true
        case .locked, .system, .database, .unsettled, .full, .tooManyReaders, .sameProcessNumber: false
        }
    }

    /// Whether a reader failed for want of something that others will give back: slots, memory, descriptors.
    package var isShortage: Bool {
        switch self {
        case .tooManyReaders, .database(_, ENOMEM), .database(_, EAGAIN), .system(_, _, EMFILE),
            .system(_, _, ENFILE):
            true
        default: false
        }
    }
}
