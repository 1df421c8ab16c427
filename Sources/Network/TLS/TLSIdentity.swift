import Glibc
import Synchronization

/// Credentials that are renewed while they are in use: their files are read again after they have changed.
///
/// Every event loop takes `current` for a new connection. Files that cannot be read, or do not belong
/// together, change nothing.
package final class TLSIdentity: Sendable {
    package let side: TLSCredentials.Side
    package let settings: TLSSettings
    private let state: Mutex<State>

    private struct State {
        var credentials: TLSCredentials
        /// The state of the files when they were last read, successfully or not.
        var read: [FileStamp?]
        /// The state of the files at the last call of `renew`.
        var seen: [FileStamp?]
    }

    package enum Renewal: Equatable {
        case renewed
        /// The new files cannot be used. The earlier credentials stay in use.
        case refused(TLSError)
    }

    /// Reads the files. Throws `material` if one cannot be used.
    package init(_ side: TLSCredentials.Side, _ settings: TLSSettings) throws(TLSError) {
        self.side = side
        self.settings = settings
        let stamps = settings.files.map(FileStamp.init)  // before reading: a later change is seen
        state = Mutex(
            State(credentials: try TLSCredentials(side, settings), read: stamps, seen: stamps))
    }

    package var current: TLSCredentials { state.withLock { $0.credentials } }

    /// Reads the files again if they have changed, but not since the last call: a file may still be written,
    /// or the key of a new certificate may follow. Returns nil when nothing was read. To be called by one
    /// thread only, because it waits for the disk. `atOnce` is for a caller that needs the new files now.
    package func renew(atOnce: Bool = false) -> Renewal? {
        let stamps = settings.files.map(FileStamp.init)
        let isDue = state.withLock { state in
            defer { state.seen = stamps }
            return stamps != state.read && (atOnce || stamps == state.seen)
        }
        if !isDue { return nil }
        do throws(TLSError) {
            let credentials = try TLSCredentials(side, settings)
            state.withLock { state in
                state.credentials = credentials
                state.read = stamps
            }
            return .renewed
        } catch {
            state.withLock { $0.read = stamps }
            return .refused(error)
        }
    }
}

/// Identifies the version of a file: a replaced file has another inode, and a changed one another time. Links
/// are followed.
package struct FileStamp: Sendable, Hashable {
    private let device: UInt64
    private let number: UInt64
    private let size: Int64
    private let seconds: Int
    private let nanoseconds: Int

    /// Nil when the file does not exist.
    package init?(_ path: String) {
        var status = stat()
        guard unsafe stat(path, &status) == 0 else { return nil }
        device = UInt64(status.st_dev)
        number = UInt64(status.st_ino)
        size = Int64(status.st_size)
        seconds = status.st_mtim.tv_sec
        nanoseconds = status.st_mtim.tv_nsec
    }
}
