import Glibc
import Journal
import Raft

/// The runs in a folder and below it: an archive, the folder of one cluster in it, or one run.
package struct Catalog {
    private let root: String
    private(set) var runs: [Run] = []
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
    func path(of run: Run) -> String { String(run.folder.dropFirst(root.count + 1)) }

    /// Without those at index 0, where a new member has nothing yet, whatever its cluster has.
    var stretches: [Stretch] { runs.flatMap(\.stretches).filter { $0.to.index > LogIndex(0) } }

    /// What can be restored as far as is known, the oldest first.
    package var spans: [MomentSpan] { stretches.compactMap(\.span).sorted { $0.first.time < $1.first.time } }
    /// The damaged and the missing files as far as they are known.
    package var damage: [Damage] { unreadable + runs.flatMap(\.faults) }
    package var size: UInt64 { runs.reduce(0) { $0 + $1.size } }
    package var fileCount: Int { runs.reduce(0) { $0 + $1.files.count } }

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
