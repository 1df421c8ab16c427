import Journal
import Wire

/// The ids in the path of a run: `<cluster>/<time>-<member>-<tag>`. The tag is that of a data directory.
///
/// A restore gives the new directory a tag that begins with the second half of the tag that it has read. So
/// the name of a folder says which other one it continues, also if the cluster has got another id.
struct Writer: Equatable {
    fileprivate static let inheritedDigits = 8

    let cluster: Substring
    let member: Substring
    let tag: Substring

    /// Takes the folder of a run or of its copy. Returns nil for any other path.
    init?(ofFolder path: String) {
        let names = path.split(separator: "/").suffix(2)
        guard let parts = names.last?.split(separator: "-"), parts.count == 3 else { return nil }
        (cluster, member, tag) = (names.dropLast().first ?? "", parts[1], parts[2].prefix { $0 != "." })
    }

    func wasRestored(from other: Writer) -> Bool {
        tag != other.tag && tag.hasPrefix(other.tag.suffix(Self.inheritedDigits))
    }
}

extension Run {
    var writer: Writer? { Writer(ofFolder: folder) }

    func isOfDataDirectory(of other: Run) -> Bool { writer != nil && writer == other.writer }

    /// Whether the data directory of one run was restored from that of the other.
    func isLinked(to other: Run) -> Bool {
        guard let own = writer, let other = other.writer else { return false }
        return own.wasRestored(from: other) || other.wasRestored(from: own)
    }
}

extension Route {
    /// Writes the tag of a data directory that is restored along this route.
    package func writeTag(at path: String, random: UInt64, on disk: any Disk) throws(DiskError) {
        guard let source = run.writer else { return }
        let halves = [String(source.tag), hexText(random, width: 16)].map {
            $0.suffix(Writer.inheritedDigits)
        }
        try ArchiveSettings.write(tag: halves.joined(), at: path, on: disk)
    }
}
