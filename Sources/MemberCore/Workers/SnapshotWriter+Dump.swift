import Backend
import Journal
import Store

extension SnapshotWriter {
    private struct EmptyDatabase: Error, CustomStringConvertible {
        var description: String { "the database has no consistent index yet" }
    }

    /// Writes the whole state as of the last commit of the database into a file that only has to be finished.
    ///
    /// `goesOn` is called after each block, and may pause. When it returns false, the file is removed and the
    /// result is nil.
    package static func dump(
        _ environment: Environment, into directory: SnapshotDirectory, goesOn: () -> Bool
    ) throws -> SnapshotWriter? {
        let transaction = try environment.read()
        guard let metadata = try StoredState.position(in: transaction) else { throw EmptyDatabase() }
        var writer = try SnapshotWriter(in: directory, metadata: metadata)
        var failure: JournalError?
        var isWanted = true
        for bucket in Bucket.allCases where isWanted && failure == nil {
            try transaction.forEach(bucket) { key, value in
                do throws(JournalError) {
                    if try writer.append(bucket: bucket.name, key: key, value: value) {
                        try writer.limitBacklog()
                        isWanted = goesOn()
                    }
                } catch {
                    failure = error
                }
                return isWanted && failure == nil
            }
        }
        if let failure { throw failure }
        guard isWanted else { return nil }
        return writer
    }
}
