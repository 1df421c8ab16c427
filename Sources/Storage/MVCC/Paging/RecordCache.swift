import Backend

/// Tells a reader that must not wait for the disk which records are in memory, and has the others read. It
/// belongs to the thread of that reader. The server has a `DatabaseCache`, and the simulation draws the
/// answers.
package protocol RecordCache: AnyObject {
    /// While false, all records are taken to be in memory, and nothing but `sample` is called.
    var isCold: Bool { get }

    /// May look for one record of a large read, and so become cold before that read finds out by waiting.
    func sample(_ record: Revision)

    /// Whether all these records are in memory. What is missing is noted.
    func holds(_ records: [Revision]) -> Bool

    /// The same for the first records of a walk; nil if some are missing. The walk may go up to the end of
    /// the result, and should ask again at its beginning.
    func reach(from: Revision, through: Revision) -> ClosedRange<Revision>?

    /// Has what was noted read, and wakes the thread when that has ended.
    func readMissing() -> DiskRead?

    func forgetMissing()
}

/// The records of a selection that are read as soon as it is made. They are brought into memory first.
package enum RecordUse: Sendable {
    case none
    /// Those of the keys with a lease, which only the record knows.
    case leases
    case all

    func includes(_ match: Match) -> Bool { self == .all || self == .leases && match.hasLease }
}

/// Lets work of an event loop wait for the disk as a task.
package struct DiskWait {
    /// Work whose records are gone again so often in a row waits for them on its thread, so that it ends
    /// however short the memory is.
    private static let attemptsMax = 32

    package private(set) var read: DiskRead?
    private var attempts = 0

    package init() {}

    package var isPending: Bool { read?.state == .pending }

    /// Whether the last attempt has lacked records, and the next one may be made.
    package var isOver: Bool { attempts > 0 && !isPending }

    /// Runs one step of the work. If that throws `notInMemory`, this returns nil and has the records read.
    /// The step has to be repeated when it is no longer `isPending`.
    ///
    /// After a read has failed, the step meets that page itself, and reports it as damage.
    @inline(__always) package mutating func attempt<Result>(
        through reader: KeyspaceReader, _ step: () throws(MVCCError) -> Result
    ) throws(MVCCError) -> Result? {
        reader.beginAttempt(mayWait: read.take()?.state == .failed || attempts >= Self.attemptsMax)
        defer { reader.endAttempt() }
        do throws(MVCCError) {
            let result = try step()
            attempts = 0
            return result
        } catch .notInMemory {
            (read, attempts) = (reader.cache?.readMissing(), attempts + 1)
            return nil
        } catch {
            attempts = 0
            throw error
        }
    }

    package mutating func cancel() { read.take()?.end(as: .cancelled) }
}
