import Journal
import Raft

/// How long and how much a member keeps. It removes the oldest base together with the entries that lead to
/// the next one, and never the newest base or what follows it.
package struct Retention: Sendable {
    /// Every moment that is younger stays restorable, unless `sizeMax` forbids that. Nil is for ever.
    package var age: Duration?
    package var sizeMax: UInt64?

    package init(age: Duration? = nil, sizeMax: UInt64? = nil) {
        self.age = age
        self.sizeMax = sizeMax
    }

    /// Whether a new base should follow `base`, so that restores stay short and old files can go.
    func wantsBase(after base: FileHeader, in run: Run, at now: Timestamp) -> Bool {
        let behind = run.sizeOfEntries(behind: base)
        if behind == 0 { return false }
        if behind >= max(base.size, Limits.entriesBetweenBasesSize) { return true }
        if let sizeMax, behind >= max(sizeMax, base.size) / 4 { return true }
        guard let age else { return false }
        let interval = min(max(age / 4, Limits.baseInterval.lowerBound), Limits.baseInterval.upperBound)
        return now - base.to.time >= interval
    }

    /// Whether twice as many entries follow `base` as the limit of the size allows between two bases.
    func isBaseOverdue(after base: FileHeader, in run: Run) -> Bool {
        sizeMax.map { run.sizeOfEntries(behind: base) >= max($0, base.size) / 2 } ?? false
    }

    /// The first files of entries that should become one. They stay small beside the limit of the size.
    func filesToMerge(in run: Run) -> [ArchiveFile]? {
        let sizeMax = min(Limits.mergeSize, (sizeMax ?? .max) / 8)
        var (group, size) = ([ArchiveFile](), 0 as UInt64)
        for file in run.outline.unmerged(from: run.outline.firstMergeable) {
            if group.last?.header.level != file.header.level || group.last?.end != file.from {
                (group, size) = ([], 0)
            }
            guard file.header.level < Limits.levelMax, file.header.size < sizeMax,
                file.end == file.header.to
            else {
                // No group reaches across this file, and none was found before it.
                run.endMerges(before: file.end.index)
                continue
            }
            group.append(file)
            size += file.header.size
            if group.count == Limits.mergeCount || size >= sizeMax { return group }
        }
        return nil
    }

    func isExceeded(by runs: [Run]) -> Bool {
        sizeMax.map { limit in runs.reduce(0) { $0 + $1.size } > limit } ?? false
    }

    /// Removes what need not be kept from the runs of one member. The last of them is being written.
    func prune(_ runs: inout [Run], at now: Timestamp) throws(DiskError) {
        let isFull = isExceeded(by: runs)
        for run in runs {
            let stale = run.outline.merged.filter {
                isFull || now - $0.holder.end.time >= Limits.mergedFilesStay
            }
            for (file, _) in stale { try run.remove(file) }
        }
        for run in runs.dropLast() where run.neverHadBase {
            try run.removeFolder()
            runs.removeAll { $0 === run }
        }
        while true {
            let bases = runs.flatMap { run in run.bases.prefix(2).map { (run: run, file: $0) } }
            guard bases.count > 1 else { return }
            let (oldest, next) = (bases[0], bases[1])
            guard age.map({ now - next.file.end.time >= $0 }) ?? false || isExceeded(by: runs) else { return }
            while runs[0] !== next.run {
                try runs[0].removeFolder()
                runs.removeFirst()
            }
            if oldest.run === next.run { try oldest.run.remove(oldest.file) }
            for file in next.run.entryFiles(through: next.file.end.index) { try next.run.remove(file) }
        }
    }
}

extension Run {
    fileprivate func sizeOfEntries(behind base: FileHeader) -> UInt64 {
        outline.unmerged.reversed().prefix { $0.end.index > base.to.index }.reduce(0) { $0 + $1.header.size }
    }

    /// The files of entries that have none behind `index`: those that were merged, and then the oldest first.
    fileprivate func entryFiles(through index: LogIndex) -> [ArchiveFile] {
        (outline.merged.map(\.file) + outline.unmerged.prefix { $0.end.index <= index })
            .filter { $0.header.to.index <= index }
    }

    /// True for a run that ended before its first base was written. Nothing can be restored from it.
    fileprivate var neverHadBase: Bool {
        damage.isEmpty && bases.isEmpty && files.allSatisfy { $0.header.base == nil }
    }

    /// Removes the files of the run, the oldest first, and the folder unless somebody has put others there.
    fileprivate func removeFolder() throws(DiskError) {
        guard let names = try disk.list(folder) else { return }
        let own = names.filter { FileName($0) != nil || Archiver.temporaryNames.contains($0) }
        for name in own.sorted() { try disk.remove(folder + "/" + name) }
        if own.count == names.count { try disk.removeDirectory(folder) }
    }
}
