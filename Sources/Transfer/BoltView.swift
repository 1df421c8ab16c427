import Backend
import Bolt
import Invariants
import Journal

/// One view of a database as the bytes of a bbolt file, from the first to the last. This is what
/// Maintenance.Snapshot sends.
///
/// The first pages of such a file say where its last one is, so the records are walked twice. The view
/// lasts as long as this value.
package struct BoltView: ~Copyable {
    private let transaction: ReadTransaction
    private let path: String
    private let head: BoltHead

    /// Walks the records for the first time.
    package init(of environment: Environment) throws(TransferError) {
        let transaction = try backend { () throws(BackendError) in try environment.read() }
        head = try Self.export(transaction, path: environment.path, to: .nowhere)
        path = environment.path
        self.transaction = transaction
    }

    /// Bytes of the file.
    package var size: UInt64 { head.fileSize }

    /// Calls `take` with the bytes, some pages at a time, until it throws.
    package func send(to take: @escaping ([UInt8]) throws(DiskError) -> Void) throws(TransferError) {
        func pass(_ pages: [UInt8]) throws(BoltError) {
            do throws(DiskError) {
                try take(pages)
            } catch {
                throw .system(call: error.operation.rawValue, path: error.path, errno: error.errno)
            }
        }
        do throws(BoltError) { try pass(head.pages) } catch { throw .bolt(error) }
        let written = try Self.export(transaction, path: path, to: .stream(pass))
        invariant(written == head, "One view of the database gave two different files.")
    }

    private static func export(
        _ transaction: borrowing ReadTransaction, path: String, to destination: BoltWriter.Destination
    ) throws(TransferError) -> BoltHead {
        var export = BoltExport(to: destination, path: path)
        var failure: BoltError?
        try StateSource.forEach(in: transaction, path: path) { bucket, key, value in
            do throws(BoltError) { try export.add(bucket, key: key, value: value) } catch { failure = error }
            return failure == nil
        }
        if let failure { throw .bolt(failure) }
        do throws(BoltError) { return try export.finish() } catch { throw .bolt(error) }
    }
}
