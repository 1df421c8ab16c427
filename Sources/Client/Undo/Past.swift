import Archive
import EtcdAPI
import EtcdClient
import FoundationEssentials
import Journal
import SwiftProtobuf
import Transfer

/// The keys at the revision to which a plan goes back. It serves one plan.
package struct Past {
    package let revision: Int64
    /// Nil if the cluster itself is read.
    let stored: (any PairCursor)?
    /// Those of the members that a file names.
    private(set) var peerURLs: [String] = []
    /// An archive tells when the moment was, and which cluster wrote it.
    package private(set) var archived: (time: Timestamp, cluster: UInt64?)?

    /// A revision that the cluster has not compacted.
    package static func history(_ revision: Int64) -> Past { Past(revision: revision, stored: nil) }

    /// Replays an archive into a database in the new folder `scratch`, reads the range from that, and
    /// removes the folder. `newest` is the revision of the cluster. `progress` gets the bytes so far.
    package static func archive(
        _ path: String, at target: Target, _ range: KeyRange, newest: Int64, scratch: String,
        progress: (UInt64) -> Void
    ) throws -> Past {
        let route = try Catalog(opening: path).route(to: target, newest: newest)
        try SystemDisk().createDirectory(scratch)
        defer { try? SystemDisk().removeDirectory(scratch) }
        let (state, time) = try WorkingState.replayKeys(
            route, to: target, scratch: scratch, progress: progress)
        var past = try read(state.source, at: nil, range)
        past.archived = (time, route.cluster)
        return past
    }

    /// Reads the range from a backup, at its newest revision or at an earlier one that it holds.
    package static func backup(
        _ path: String, at revision: Int64?, _ range: KeyRange, progress: (UInt64) -> Void
    ) throws -> Past {
        let source = try StateSource(path: path)
        try source.verify(progress: progress)
        return try read(source, at: revision, range)
    }

    private static func read(_ source: StateSource, at revision: Int64?, _ range: KeyRange) throws -> Past {
        var sorter = RecordSorter()
        let (held, peerURLs) = try source.forEachChange(upTo: revision ?? .max) { bytes in
            let record = try Pair(serializedBytes: bytes)
            if range.contains(record.key) { try sorter.add(record) }
        }
        if let revision, !held.contains(revision) { throw UndoError.notInBackup(revision, holds: held) }
        return Past(revision: revision ?? held.upperBound, stored: try sorter.finish(), peerURLs: peerURLs)
    }
}

extension Catalog {
    init(opening path: String) throws(ArchiveError) {
        guard let catalog = Catalog(path) else { throw .noArchive(path) }
        self = catalog
    }

    /// For a time behind the end of an archive a restore takes that end, because nothing later is left. A
    /// cluster that runs at the revision `newest` may have written more before that time.
    func route(to target: Target, newest: Int64) throws -> Route {
        let found = try route(to: target)
        guard case .time(let time) = target, found.last.revision != newest,
            spans.allSatisfy({ $0.last.time < time })
        else { return found }
        throw UndoError.afterArchive(time, end: found.last, newest: newest)
    }
}

/// Passes on the pairs of a file, and throws if the cluster had others at that revision. A cluster that has
/// compacted the revision, or has not reached it, proves nothing.
final class CheckedCursor: PairCursor {
    private let stored: any PairCursor
    private let revision: Int64
    private var live: PageCursor?

    /// Whether the cluster has had all pairs so far at that revision.
    var isProven: Bool { live != nil }

    init(_ stored: any PairCursor, against keys: LiveKeys, at revision: Int64) {
        (self.stored, self.revision) = (stored, revision)
        live = PageCursor(keys, at: revision, whenCompacted: .compacted(revision))
    }

    func next() async throws -> Pair? {
        let pair = try await stored.next()
        guard let live else { return pair }
        let own: Pair?
        do { own = try await live.next() } catch UndoError.compacted {
            self.live = nil
            return pair
        }
        if pair?.key == own?.key, pair?.value == own?.value { return pair }
        let first = [pair, own].compactMap(\.self).min { $0.precedes($1) }
        throw UndoError.otherHistory(revision, key: Array(first?.key ?? Data()))
    }
}

extension KeyRange {
    func contains(_ other: Data) -> Bool {
        if end.isEmpty { return other.elementsEqual(key) }
        return !other.lexicographicallyPrecedes(key) && (end == [0] || other.lexicographicallyPrecedes(end))
    }
}
