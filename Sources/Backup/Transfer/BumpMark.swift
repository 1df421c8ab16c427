import Journal
import Raft
import Store

/// `member/bump`, which says that answered writes may be missing from this data directory. It stays until the
/// member serves, so that no crash makes it forget the `RevisionBump` that is due.
///
/// It is one line: the cause in a word, and `RevisionBump.bumpedBefore`.
package struct BumpMark: Equatable, Sendable {
    package let cause: RevisionBump.Cause
    package let bumpedBefore: Int64

    package init(_ cause: RevisionBump.Cause, bumpedBefore: Int64 = 0) {
        (self.cause, self.bumpedBefore) = (cause, bumpedBefore)
    }

    /// Reads `line`. A damaged one still tells of a loss.
    package init(line: [UInt8]) {
        let words = String(decoding: line, as: UTF8.self).split(whereSeparator: \.isWhitespace)
        cause = RevisionBump.Cause.allCases.first { words.first == "\($0)" } ?? .damage
        bumpedBefore = words.dropFirst().first.flatMap { Int64($0) }.map { max($0, 0) } ?? 0
    }

    package static func path(inMember folder: String) -> String { folder + "/bump" }

    /// The logs that end in this term or before may lack writes. A restored log has only the first term, and
    /// a member that starts long after the others must not have the revision raised again.
    package var lossThrough: Term { cause == .restore ? Term(1) : Term(.max) }

    /// Returns when the file is durable.
    package func write(inMember folder: String, on disk: any Disk) throws(DiskError) {
        try disk.replace(Self.path(inMember: folder), by: Array("\(cause) \(bumpedBefore)\n".utf8))
    }
}
