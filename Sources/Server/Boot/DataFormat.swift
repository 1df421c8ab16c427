import DaemonConfiguration
import Glibc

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
    static func check(_ directory: DataDirectory) throws(BootError) {
        let path = directory.member + "/format"
        let bytes: [UInt8]
        do { bytes = try StartInputs.systemBytes(path) } catch {
            if error.number == ENOENT { return }
            throw BootError("cannot read \(path): \(text(of: error.number))")
        }
        let found = String(decoding: bytes.prefix(40).prefix { $0 > 0x20 }, as: UTF8.self)
        guard let number = Int(found), (1...newest).contains(number) else {
            throw BootError(
                "\(path) says that the member's files have format \(found); this release knows formats up to "
                    + "\(newest). Start the later release that wrote them, or carry the data over with its "
                    + "etcdutl snapshot export")
        }
    }
}
