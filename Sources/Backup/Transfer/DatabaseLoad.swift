import Backend
import Glibc
import Journal
import Synchronization
import MVCC

/// Makes a database of this server from any state: the common middle of restore, hashes and repairs.
enum DatabaseLoad {
    /// Fills a fresh database file at `path` with everything `source` holds.
    ///
    /// Keys of bucket `key` take the stored form.
    static func run(
        _ source: StateSource, to path: String, compression: ValueCompression? = nil,
        progress: (UInt64) -> Void
    ) throws(TransferError) {
        var load = try backend { () throws(BackendError) in
            try BulkLoad(replacing: path, compression: compression)
        }
        try add(source, to: &load, except: { _, _ in false }, progress: progress)
        do throws(BackendError) { try load.finish() } catch { throw .backend(error) }
    }

    /// Adds what `source` holds, but the records that `isLeftOut` names.
    static func add(
        _ source: StateSource, to load: inout BulkLoad,
        except isLeftOut: (Bucket, borrowing RawSpan) -> Bool, progress: (UInt64) -> Void
    ) throws(TransferError) {
        var (failure, done) = (nil as TransferError?, 0 as UInt64)
        try source.forEach { bucket, key, value in
            done += UInt64(key.byteCount + value.byteCount)
            progress(done)
            if isLeftOut(bucket, key) { return true }
            do throws(TransferError) {
                try add(bucket, key, value, to: &load, path: source.path)
            } catch {
                failure = error
            }
            return failure == nil
        }
        if let failure { throw failure }
    }

    static func add(
        _ bucket: Bucket, _ key: borrowing RawSpan, _ value: borrowing RawSpan, to load: inout BulkLoad,
        path: String
    ) throws(TransferError) {
        var stored = copy(of: key)
        if bucket == .key {
            guard let revision = EtcdRevisionKey(etcd: key) else {
                throw .badRevisionKey(path: path, key: stored)
            }
            stored = revision.storedBytes
        }
        do throws(BackendError) {
            try load.add(bucket, key: stored, value: copy(of: value))
        } catch {
            throw .backend(error)
        }
    }
}

/// A directory for intermediate files, gone with the value.
package final class TemporaryDirectory {
    /// The paths of all that exist.
    private static let paths = Mutex<Set<String>>([])

    package let path: String

    /// Where the tools keep temporary files: in `TMPDIR`, or else in the first usual place that is writable.
    /// In a pod with a read-only root that is the working directory, which is the member's volume.
    package static var defaultParent: String {
        func variable(_ name: String) -> String {
            unsafe getenv(name).map { unsafe String(cString: $0) } ?? ""
        }
        if case let chosen = variable("TMPDIR"), !chosen.isEmpty { return chosen }
        return ["/tmp", ".", variable("HOME")].first { unsafe access($0, W_OK | X_OK) == 0 } ?? "/tmp"
    }

    /// Made inside `parent`, where the space is.
    package init(in parent: String) throws(TransferError) {
        var template = Array((parent + "/.transfer-XXXXXX").utf8CString)
        // mkdtemp writes into the zero-terminated array and returns it.
        let made = unsafe template.withUnsafeMutableBufferPointer { buffer in
            unsafe buffer.baseAddress.flatMap { unsafe mkdtemp($0) }.map { unsafe String(cString: $0) }
        }
        guard let made else { throw .system(call: "mkdtemp", path: parent, errno: errno) }
        path = made
        Self.paths.withLock { _ = $0.insert(made) }
    }

    var database: String { path + "/db" }

    deinit {
        Self.remove(path, on: SystemDisk())
        Self.paths.withLock { _ = $0.remove(path) }
    }

    /// Removes all of them, because a signal ends the program.
    package static func removeAll() {
        for path in paths.withLock({ $0 }) { remove(path, on: SystemDisk()) }
    }

    private static func remove(_ path: String, on disk: SystemDisk) {
        // Whatever is no directory goes at once, so no link is followed.
        guard unsafe unlink(path) != 0 else { return }
        for name in (try? disk.list(path)) ?? [] { remove(path + "/" + name, on: disk) }
        unsafe rmdir(path)
    }
}
