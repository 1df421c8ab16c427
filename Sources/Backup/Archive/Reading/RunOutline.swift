import Raft

/// The files of a run by their kind, as the archiver asks for them twice a second. A run may have tens of
/// thousands, so the outline is changed with each file, and not made anew.
struct RunOutline {
    /// The oldest first.
    private(set) var bases: [ArchiveFile] = []
    /// The files of entries that no other file contains. Both their beginnings and their ends ascend.
    private(set) var unmerged: [ArchiveFile] = []
    /// The other files of entries, each with the file of `unmerged` that has all of its entries.
    private(set) var merged: [(file: ArchiveFile, holder: ArchiveFile)] = []
    private(set) var size: UInt64 = 0
    /// No file that begins before this index will be merged any more.
    var firstMergeable = LogIndex(0)

    /// `files` are in the order of `Run.files`.
    init(_ files: [ArchiveFile]) { for file in files { add(file) } }

    /// The files of `unmerged` that begin at `index` or later.
    func unmerged(from index: LogIndex) -> ArraySlice<ArchiveFile> {
        unmerged[(unmerged.lastIndex { $0.from.index < index }.map { $0 + 1 } ?? 0)...]
    }

    mutating func add(_ file: ArchiveFile) {
        size += file.header.size
        if file.isBase {
            let place = bases.lastIndex { $0.from.index <= file.from.index }.map { $0 + 1 } ?? 0
            return bases.insert(file, at: place)
        }
        let earlier = unmerged.last { $0.from.index <= file.from.index }
        if let earlier, file.end.index <= earlier.end.index { return merged.append((file, earlier)) }
        let covered = unmerged(from: file.from.index).prefix { $0.end.index <= file.end.index }.indices
        for place in merged.indices where !covered.isEmpty && file.contains(merged[place].holder) {
            merged[place].holder = file
        }
        merged += unmerged[covered].map { ($0, file) }
        unmerged.replaceSubrange(covered, with: [file])
    }

    /// Returns false if the outline has to be made anew, because files that this one held count again.
    mutating func remove(_ file: ArchiveFile) -> Bool {
        if file.isBase, let place = bases.firstIndex(of: file) {
            bases.remove(at: place)
        } else if let place = merged.firstIndex(where: { $0.file == file }) {
            merged.remove(at: place)
        } else if !merged.contains(where: { $0.holder == file }), let place = unmerged.firstIndex(of: file) {
            unmerged.remove(at: place)
        } else {
            return false
        }
        size -= file.header.size
        return true
    }
}

extension ArchiveFile {
    fileprivate func contains(_ other: ArchiveFile) -> Bool {
        from.index <= other.from.index && other.end.index <= end.index
    }
}
