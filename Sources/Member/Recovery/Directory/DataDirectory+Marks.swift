import Journal
import Transfer

/// The small files by which a start tells later ones of lost writes and of --force-new-cluster.
extension DataDirectory {
    /// A file that says which writes are lost. Doctor warns until the operator deletes it.
    package var lostWrites: String { member + "/lost-writes" }
    /// An empty file that exists from a forced start until the next one without the flag.
    package var forceMark: String { member + "/forced" }
    var bumpMark: String { BumpMark.path(inMember: member) }

    package func noteLostWrites(_ text: String, on disk: any Disk) throws(BootError) {
        try onDisk(disk.replace(lostWrites, by: Array((text + "\n").utf8)))
    }

    /// Whether --force-new-cluster has acted already. If it was left in the settings, it would remove the
    /// members that were added since.
    package func wasForced(on disk: any Disk) -> Bool { (try? disk.identity(forceMark)) != nil }

    /// Nil if there is none.
    package func readBumpMark(on disk: any Disk) throws(BootError) -> BumpMark? {
        try disk.beginning(of: bumpMark, size: 80).map(BumpMark.init(line:))
    }

    /// Has to be called when the member has applied an entry that it has proposed since its start.
    package func removeBumpMark(on disk: any Disk) throws(BootError) { try remove(bumpMark, on: disk) }

    /// Returns when the file is gone durably.
    func remove(_ mark: String, on disk: any Disk) throws(BootError) {
        guard (try? disk.identity(mark)) != nil else { return }
        try onDisk(disk.remove(mark))
        try onDisk(disk.syncDirectory(member))
    }
}
