import Glibc
import Journal
import Raft

/// The runs in a folder and below it: an archive, the folder of one cluster in it, or one run.
package struct Catalog {
    private let root: String
    private(set) var runs: [Run] = []
    /// The names of the files, for the receipts and claims that a copy has among them.
    private(set) var listing = Listing()
    /// Folders that could not be listed.
    private var unreadable: [Damage] = []

    /// Reads the headers of all files. Nil if `path` is no folder, or no file of an archive is found in it.
    package init?(_ path: String, on disk: any Disk = SystemDisk()) {
        var path = Substring(path)
        while path.count > 1, path.last == "/" { path.removeLast() }
        root = String(path)
        search(root, on: disk, depth: 0)
        if runs.isEmpty { return nil }
    }

    private mutating func search(_ folder: String, on disk: any Disk, depth: Int) {
        do throws(DiskError) {
            let names = try disk.list(folder) ?? []
            for name in names { listing.add(name, size: 0, to: path(of: folder)) }
            let others = names.filter { FileName($0) == nil }
            if others.count < names.count {
                let run = Run(folder, on: disk)
                try run.scan()
                runs.append(run)
            }
            for name in others.sorted() where depth < Limits.depthMax && name != "lost+found" {
                search(folder + "/" + name, on: disk, depth: depth + 1)
            }
        } catch {
            if error.errno != ENOTDIR { unreadable.append(Damage(folder, .unreadable(error))) }
        }
    }

    /// The path of a run below the folder that was searched.
    func path(of run: Run) -> String { path(of: run.folder) }

    private func path(of folder: String) -> String { String(folder.dropFirst(root.count + 1)) }

    /// Set if this is a copy whose newest writes are gone. Only a receipt tells of them.
    var lostEnd: Damage? {
        guard listing.hasReceipts, let folder = shortfall(by: listing), let receipt = folder.receipt else {
            return nil
        }
        return Damage(
            folder.path.isEmpty ? root : root + "/" + folder.path, .short(ofRevision: receipt.revision))
    }

    /// Without those at index 0, where a new member has nothing yet, whatever its cluster has.
    var stretches: [Stretch] { runs.flatMap(\.stretches).filter { $0.to.index > LogIndex(0) } }

    /// What can be restored as far as is known, the oldest first.
    package var spans: [MomentSpan] { stretches.compactMap(\.span).sorted { $0.first.time < $1.first.time } }
    /// The damaged and the missing files as far as they are known.
    package var damage: [Damage] { faultsOfFiles + [lostEnd].compactMap(\.self) }
    /// The same without what only a receipt tells.
    package var faultsOfFiles: [Damage] { unreadable + runs.flatMap(\.faults) }
    package var size: UInt64 { runs.reduce(0) { $0 + $1.size } }
    package var fileCount: Int { runs.reduce(0) { $0 + $1.fileCount } }

    /// Reads every file, after which `spans` and `damage` are exact. `progress` gets the bytes so far.
    package func verify(progress: (UInt64) -> Void = { _ in }) {
        var done: UInt64 = 0
        for run in runs {
            for file in run.files {
                run.verify(file.header.name)
                done += file.header.size
                progress(done)
            }
        }
    }
}
