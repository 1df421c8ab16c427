import Glibc
import Journal
import Raft

/// What the argument of `etcd-dump-logs` names.
package enum LogPath {
    case segment, walDirectory, dataDirectory

    package init(_ path: String) {
        if Self.fileType(path) == S_IFREG {
            self = .segment
        } else if Self.fileType(path + "/member") == nil,
            (try? SystemDisk().list(path))?.contains(where: { SegmentName($0) != nil }) == true
        {
            self = .walDirectory
        } else {
            self = .dataDirectory
        }
    }

    private static func fileType(_ path: String) -> mode_t? {
        var status = stat()
        // The pointers are used only during the call.
        return unsafe stat(path, &status) == 0 ? status.st_mode & S_IFMT : nil
    }
}

extension LogReader {
    /// Reads the segments of a directory from the one that holds `index`, or a single segment.
    static func open(_ wal: String, from index: LogIndex = LogIndex(0)) throws(JournalError) -> LogReader {
        if LogPath(wal) == .segment { return LogReader(file: wal) }
        return try LogReader(in: wal, from: index)
    }
}
