import Journal
import Raft

/// A file of a run, as far as it is known to be whole.
package struct ArchiveFile: Equatable, Sendable {
    package let header: FileHeader
    /// The last moment that can be read. It is before that of the header if the file is damaged.
    var end: Moment

    init(_ header: FileHeader) {
        self.header = header
        end = header.to
    }

    var from: Moment { header.from }
    var isBase: Bool { header.kind == .base }
}

/// One folder of an archive: consecutive entries that one member has written, and bases at some of them.
///
/// A member may add, merge and remove files while the run is read. Damage that is met is noted and not
/// thrown: the run then lacks what is behind it in that file, unless another file has it too.
package final class Run {
    package let folder: String
    let disk: any Disk
    private var known: [FileName: ArchiveFile] = [:] { didSet { (sorted, outlined) = (nil, nil) } }
    private var sorted: [ArchiveFile]?
    private var outlined: RunOutline?
    private var damaged: [FileName: Damage] = [:]
    private(set) var origin: FileHeader.Origin?

    init(_ folder: String, origin: FileHeader.Origin? = nil, on disk: any Disk) {
        self.folder = folder
        self.origin = origin
        self.disk = disk
    }

    /// In the order of their beginnings, the longer one first.
    var files: [ArchiveFile] {
        if let sorted { return sorted }
        let files = known.values.sorted { ($0.from.index, $1.end.index) < ($1.from.index, $0.end.index) }
        sorted = files
        return files
    }

    var outline: RunOutline {
        if let outlined { return outlined }
        let outline = RunOutline(files)
        outlined = outline
        return outline
    }

    var bases: [ArchiveFile] { outline.bases }
    var fileCount: Int { known.count }
    /// The files in which no damage was met so far.
    var wholeFiles: [ArchiveFile] { files.filter { damaged[$0.header.name] == nil } }
    /// Those of all files, also of damaged ones.
    var names: Set<FileName> { Set(known.keys).union(damaged.keys) }
    var size: UInt64 { outline.size }
    /// The damage that was met so far.
    var damage: [Damage] { damaged.values.sorted { $0.path < $1.path } }
    /// The last index of which any file tells, also a damaged one.
    var lastIndex: LogIndex? { names.map(\.last).max() }

    func path(_ name: FileName) -> String { folder + "/" + name.text }

    /// Forgets the files that are gone, and reads the headers of new ones. False if the folder is gone.
    @discardableResult func scan(tries: Int = 3) throws(DiskError) -> Bool {
        let listed = try disk.list(folder)
        let names = Set((listed ?? []).compactMap(FileName.init))
        for name in known.keys.filter({ !names.contains($0) }) { known[name] = nil }
        damaged = damaged.filter { names.contains($0.key) }
        var (cut, isStale) = ([FileName](), false)
        for name in names where known[name] == nil && damaged[name] == nil {
            do throws(Damage) {
                let reader = try FileReader(path(name), on: disk)
                guard reader.header.name == name else { throw Damage(path(name), .content) }
                add(reader.header)
                if !reader.hasItsSize { cut.append(name) }
            } catch {
                if error.reason == .missing { isStale = true } else { damaged[name] = error }
            }
        }
        setStrangersAside()
        for name in cut { verify(name) }
        // A file that has gone since it was listed may have been merged into one that was not listed.
        guard isStale, tries > 1 else { return listed != nil }
        return try scan(tries: tries - 1)
    }

    /// The run is that of most files.
    private func setStrangersAside() {
        if origin == nil {
            origin =
                Dictionary(grouping: known.values, by: \.header.origin)
                .max { ($0.value.count, $0.key.run) < ($1.value.count, $1.key.run) }?.key
        }
        for (name, file) in known where file.header.origin != origin {
            (known[name], damaged[name]) = (nil, Damage(path(name), .otherRun))
        }
    }

    func add(_ header: FileHeader) {
        var outline = outlined.take()
        if known.updateValue(ArchiveFile(header), forKey: header.name) != nil { return }
        outline?.add(ArchiveFile(header))
        outlined = outline
    }

    /// Notes that no file that begins before `index` will be merged.
    func endMerges(before index: LogIndex) { outlined?.firstMergeable = index }

    func remove(_ file: ArchiveFile) throws(DiskError) {
        try disk.remove(path(file.header.name))
        var outline = outlined.take()
        known[file.header.name] = nil
        if outline?.remove(file) == true { outlined = outline }
    }

    /// Reads a whole file, to find its damage.
    func verify(_ name: FileName) {
        guard let file = known[name] else { return }
        if file.isBase { _ = forEachRecord(of: file) { _, _, _ in true } } else { read(file) { _ in true } }
    }

    /// Calls `body` with each record of a base until it returns false. Returns the damage that ended this.
    func forEachRecord(
        of base: ArchiveFile, _ body: (String, borrowing RawSpan, borrowing RawSpan) -> Bool
    ) -> Damage? {
        do throws(Damage) {
            try FileReader(path(base.header.name), on: disk).forEachRecord(body)
            return nil
        } catch {
            note(error, in: base, wholeUpTo: base.from)
            return error
        }
    }

    private func read(_ file: ArchiveFile, _ body: (Batch) -> Bool) {
        var reached = file.from
        do throws(Damage) {
            try FileReader(path(file.header.name), on: disk).forEachBatch { batch in
                reached = batch.end
                return body(batch)
            }
        } catch {
            note(error, in: file, wholeUpTo: reached)
        }
    }

    private func note(_ damage: Damage, in file: ArchiveFile, wholeUpTo end: Moment) {
        let name = file.header.name
        known[name] = nil
        if damage.reason == .missing {
            // It may have been merged into a file that is new. A folder that cannot be listed has none.
            _ = try? scan()
            return
        }
        damaged[name] = damage
        guard end.index > file.from.index else { return }
        var rest = file
        rest.end = end
        known[name] = rest
    }

    /// Calls `body` with the consecutive batches behind `index`, until it returns false or there is no more.
    /// It also gets the moment before the batch as that was written; of the first batch, the entries up to
    /// `index` are left out. A file that does not follow the moment that was reached is of another history,
    /// which a rollback has written under the same name, and counts as damaged.
    func forEachBatch(after index: LogIndex, _ body: (_ before: Moment, Batch) -> Bool) {
        var (index, goesOn, reached) = (index, true, nil as Moment?)
        while goesOn {
            let holding = known.values.lazy.filter { [index] in
                $0.from.index <= index && index < $0.end.index
            }
            guard let file = holding.max(by: { $0.end.index < $1.end.index }) else { return }
            var (before, follows) = (file.from, true)
            read(file) { batch in
                defer { before = batch.end }
                if batch.end.index <= index { return true }
                follows = before == reached ?? before
                guard follows else { return false }
                goesOn = body(before, batch.after(index))
                (index, reached) = (batch.end.index, batch.end)
                return goesOn
            }
            if !follows {
                note(Damage(path(file.header.name), .otherHistory), in: file, wholeUpTo: file.from)
            }
        }
    }

    /// The entries behind `index` up to `last`, as far as they can be read.
    func entries(after index: LogIndex, through last: LogIndex) -> [Entry] {
        var entries: [Entry] = []
        guard index < last else { return [] }
        forEachBatch(after: index) { _, batch in
            entries += batch.entries.prefix { $0.index <= last }
            return batch.end.index < last
        }
        return entries
    }
}
