import Glibc
import Journal

/// The number of the format in which a member stores its database, log and snapshots.
///
/// 1: LMDB with etcd's buckets, keys of bucket `key` in 12 or 13 bytes; etcd's log; `.snap` files of version
/// 1.
///
/// A release that stores anything so that an earlier one would misread it raises `newest`, converts what it
/// finds of a lower number at start, and then writes its number into `member/format`; without that file it is
/// 1. Every number has an archive in Tests/Acceptance/Formats that each later release must open whole.
enum DataFormat {
    static let newest = 1

    /// Refuses what a later release has written, before anything is changed.
    static func check(_ directory: DataDirectory, on disk: any Disk) throws(BootError) {
        let path = directory.member + "/format"
        var bytes: [UInt8] = []
        do throws(DiskError) {
            let file = try disk.open(path, .read)
            defer { disk.close(file) }
            try disk.read(file, at: 0, count: 40, into: &bytes)
        } catch {
            if error.errno == ENOENT { return }
            throw .disk(error)
        }
        let found = String(decoding: bytes.prefix { $0 > 0x20 }, as: UTF8.self)
        guard let number = Int(found), (1...newest).contains(number) else {
            throw .laterFormat(path: path, found: found)
        }
    }
}
