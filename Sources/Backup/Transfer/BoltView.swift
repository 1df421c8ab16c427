import Backend
import Bolt
import Invariants
import Journal

/// One view of a database as the bytes of a bbolt file, from the first to the last. This is what
/// Maintenance.Snapshot sends.
///
/// The first pages of such a file say where its last one is, so the records are walked twice. The first walk
/// reads only sizes. The second releases the records, so the file can be sent once.
package struct BoltView: ~Copyable {
    private let image: DatabaseImage
    private let path: String
    private let head: BoltHead

    /// Walks the records for the first time. Throws `cancelled` soon after `isCancelled` has become true.
    package init(of environment: Environment, isCancelled: () -> Bool = { false }) throws(TransferError) {
        let image = try backend { () throws(BackendError) in try DatabaseImage(of: environment) }
        image.isMeasuring = true
        head = try BoltExport.run(to: .nowhere, path: environment.path) { add throws(TransferError) in
            var count = 0
            try StateSource.forEach(in: image, path: environment.path) { bucket, key, value in
                count += 1
                return count % 256 == 0 && isCancelled() ? false : add(bucket, key, value)
            }
            if isCancelled() { throw .cancelled }
        }
        path = environment.path
        image.isMeasuring = false
        self.image = image
    }

    /// Bytes of the file.
    package var size: UInt64 { head.fileSize }

    /// Calls `take` with the bytes, some pages at a time, until it throws.
    package func send(to take: @escaping ([UInt8]) throws(DiskError) -> Void) throws(TransferError) {
        try BoltExport.stream(head, path: path, to: take) { add throws(TransferError) in
            try StateSource.forEach(in: image, path: path, add)
        }
    }
}

extension BoltExport {
    /// Calls `take` with the bytes of a file, whose `head` an earlier walk of the same records has given.
    static func stream(
        _ head: BoltHead, path: String, to take: @escaping ([UInt8]) throws(DiskError) -> Void, _ walk: Walk
    ) throws(TransferError) {
        func pass(_ pages: [UInt8]) throws(BoltError) {
            do throws(DiskError) {
                try take(pages)
            } catch {
                throw .system(call: error.operation.rawValue, path: error.path, errno: error.errno)
            }
        }
        do throws(BoltError) { try pass(head.pages) } catch { throw .bolt(error) }
        let written = try run(to: .stream(pass), path: path, walk)
        invariant(written == head, "Two walks of the same records gave different files.")
    }
}
