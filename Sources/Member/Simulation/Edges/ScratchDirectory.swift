import Glibc
import Journal

/// A directory in memory for the databases of one run, removed with this object.
final class ScratchDirectory {
    let path: String

    /// Why the directory could not be created.
    struct Failure: Error { let errno: Int32 }

    init() throws(Failure) {
        let base = unsafe access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp"
        var template = Array("\(base)/sim-XXXXXX".utf8CString)
        // mkdtemp writes into the zero-terminated array and returns it.
        let made: String? = unsafe template.withUnsafeMutableBufferPointer { buffer in
            guard let start = buffer.baseAddress, let made = unsafe mkdtemp(start) else { return nil }
            return unsafe String(cString: made)
        }
        guard let made else { throw Failure(errno: errno) }
        path = made
    }

    deinit { try? SystemDisk().removeTree(path) }
}
