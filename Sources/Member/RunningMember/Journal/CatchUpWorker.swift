import Journal
import Logging
import Raft
import Recovery
import Replication
import Store

/// Reads entries from the WAL for members that are behind the leader's memory. It has a thread of its own, so
/// that neither a heartbeat nor a write of the WAL waits for a read.
package struct CatchUpWorker {
    /// The place in the WAL at which the next read for one member goes on.
    private final class Cursor {
        var entries: CommittedEntries

        init(_ entries: consuming CommittedEntries) { self.entries = entries }
    }

    private let directory: String
    private let metadata: LogMetadata
    private let disk: any Disk
    private let logger: Logger
    private var cursors: [MemberID: Cursor] = [:]

    /// `directory` is that of the WAL, whose segments all have `metadata`.
    package init(directory: String, metadata: LogMetadata, disk: any Disk, logger: Logger) {
        self.directory = directory
        self.metadata = metadata
        self.disk = disk
        self.logger = logger
    }

    /// Whether a segment is open. The driver then calls `closeSegments` once no request has come for a while.
    package var hasOpenSegments: Bool { !cursors.isEmpty }

    package mutating func closeSegments() { cursors = [:] }

    /// Returns when the entries are read. A WAL that cannot be read ends nothing: the member gets a snapshot.
    package mutating func take(_ request: LogRead, into outbox: inout Outbox) {
        let result: LogRead.Result
        do throws(JournalError) { result = try read(request) } catch .noSegment {
            result = .missing(before: request.after + 1)
        } catch {
            var details = Self.details(of: request)
            details["error"] = "\(error)"
            logger.warning("failed to read the WAL for a member; it gets a snapshot", metadata: details)
            result = .missing(before: request.through.index)
        }
        outbox.send(.replica(.event(.logRead(request, result))))
    }

    private mutating func read(_ request: LogRead) throws(JournalError) -> LogRead.Result {
        let earlier = cursors.removeValue(forKey: request.member)
        // The segments behind an old cursor may be gone although the wanted one is there.
        if let earlier, earlier.entries.position <= request.after,
            let result = try? earlier.entries.read(request), case .entries = result
        {
            cursors[request.member] = earlier
            return result
        }
        let cursor = Cursor(
            try CommittedEntries(in: directory, of: metadata, from: request.after, disk: disk))
        let result = try cursor.entries.read(request)
        guard case .entries = result else { return result }
        cursors[request.member] = cursor
        if earlier == nil {
            logger.info("a member catches up from the WAL", metadata: Self.details(of: request))
        }
        return result
    }

    private static func details(of request: LogRead) -> Logger.Metadata {
        ["remote-peer-id": "\(request.member.hex)", "index": .stringConvertible(request.after.rawValue)]
    }
}
