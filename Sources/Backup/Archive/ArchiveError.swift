import Journal
import Raft

/// A file of an archive that is not as it was written.
package struct Damage: Error, Equatable, Sendable, CustomStringConvertible {
    package enum Reason: Equatable, Sendable {
        /// The file ends at the offset. `size` is what its header says, if that is whole.
        case cut(size: UInt64?)
        case checksum
        /// The checksum is right, but the content is not what may stand there.
        case content
        case version(UInt32)
        case otherRun
        /// It does not follow the file before it.
        case otherHistory
        case missing
        /// A folder of a copy ends before the revision of its receipt.
        case short(ofRevision: Int64)
        case unreadable(DiskError)
    }

    package var path: String
    package var offset: UInt64
    package var reason: Reason

    init(_ path: String, at offset: UInt64 = 0, _ reason: Reason) {
        self.path = path
        self.offset = offset
        self.reason = reason
    }

    package var description: String {
        switch reason {
        case .cut(let size):
            "\(path) ends at offset \(offset)" + (size.map { " of \($0)" } ?? ", inside its header")
                + ": it was cut, or is not copied completely"
        case .checksum: "\(path) is damaged at offset \(offset): the checksum is wrong"
        case .content: "\(path) is damaged at offset \(offset): these bytes do not belong there"
        case .version(let version):
            "\(path) says at offset \(offset) that it has format \(version), and this program reads format "
                + "\(FileHeader.version): use a newer release"
        case .otherRun: "\(path) was written for another folder"
        case .otherHistory:
            "\(path) does not follow the file before it: two histories were mixed in its folder"
        case .missing: "\(path) is missing"
        case .short(let revision):
            "\(path) cannot be restored up to revision \(revision), which a round had copied"
        case .unreadable(let error): "cannot read at offset \(offset): \(error)"
        }
    }
}

/// Why an archive cannot be written, or does not give a moment.
package enum ArchiveError: Error, Equatable, Sendable {
    case disk(DiskError)
    case damaged(Damage)
    /// The rest of this folder's file system is kept for the member's own files.
    case reserve(String)
    case noArchive(String)
    /// The files are of several clusters, or of several histories of one, and the target does not decide.
    case ambiguous(Target, [MomentSpan])
    /// The times in the archive do not decide between these moments.
    case uncertain(Timestamp, [Moment])
    /// `spans` is what can be had instead.
    case unavailable(Target, spans: [MomentSpan], damage: [Damage])
    /// Applying the entries gave `revision`, and not what the member had at this moment.
    case replayDiffers(Moment, revision: Int64)
}

extension ArchiveError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .disk(let error): "\(error)"
        case .damaged(let damage): "\(damage)"
        case .reserve(let path):
            "\(path) shares a file system with the member's data, and the last "
                + "\(Limits.reserveSize >> 20) MiB there are kept for that, or room for its next snapshot"
        case .noArchive(let path):
            "\(path) holds no archive that this user can read: --to-revision and --to-time need a folder "
                + "written by --archive-dir"
        case .ambiguous(let target, let spans):
            "the archive holds more than one cluster or history, so \(target.text) is ambiguous. "
                + "Name one of these folders instead:" + lines(spans)
        case .uncertain(let time, let moments):
            "the moment of \(time) is uncertain: a clock was wrong, or entries were archived late. "
                + "Give --to-revision with one of these, or one in between:"
                + lines(moments.map { "revision \($0.revision), archived with the time \($0.time)" })
        case .unavailable(let target, let spans, let damage):
            "the archive cannot give \(target.text):" + (damage.isEmpty ? target.absence : lines(damage))
                + (spans.isEmpty
                    ? "\nNo moment can be restored, because there is no whole base."
                    : "\nThese moments can be restored, with --to-revision or --to-time:" + lines(spans))
        case .replayDiffers(let moment, let revision):
            "the entries up to index \(moment.index.rawValue) give revision \(revision), but the member had "
                + "\(moment.revision): restore with the release that wrote the archive"
        }
    }

    private func lines(_ items: [some CustomStringConvertible]) -> String {
        items.map { "\n  " + $0.description }.joined()
    }
}

extension Target {
    fileprivate var text: String {
        switch self {
        case .newest: "the newest moment"
        case .revision(let revision): "revision \(revision)"
        case .time(let time): "the moment of \(time)"
        }
    }

    /// Why an archive without damage does not have it.
    fileprivate var absence: String {
        self == .newest
            ? " the last entries have no base yet."
            : " it lies in a gap, or outside of what the archive holds."
    }
}

/// Runs `body`, giving a failure of the disk the type of this module.
func onDisk<R>(_ body: () throws(DiskError) -> R) throws(ArchiveError) -> R {
    do throws(DiskError) { return try body() } catch { throw .disk(error) }
}
