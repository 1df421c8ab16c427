import Backend
import Journal
import Logging
import Transfer
import Wire

/// The number of the format in which a member stores its database, log and snapshots (docs/formats.md).
///
/// 1: LMDB with etcd's buckets, keys of bucket `key` in 12 or 13 bytes; etcd's log; `.snap` files of version
/// 1.
///
/// 2: every record of the database has a checksum, and those of bucket `key` lie in blocks
/// (`DatabaseFormat.checked`); `.snap` files may have version 2.
///
/// 3: the last segment of the log may be a reused one (`StaleSectors`). Files of format 2 stay as they are.
///
/// A release that stores anything so that an earlier one would misread it raises `newest`, and converts what
/// it finds of a lower number at start. `member/format` has the number; without that file it is 1. Every
/// number has an archive in Tests/Acceptance/Formats that each later release must open whole.
///
/// A flipped bit turns 2 into 3 or 6. So from format 3 on the line has the number twice, as in `3 3`.
struct DataFormat {
    static let newest = FormatFile.newest

    private let directory: DataDirectory
    private let disk: any Disk
    /// What `member/format` says.
    private let number: Int

    /// Refuses what a later release has written, before anything is changed.
    init(of directory: DataDirectory, on disk: any Disk) throws(BootError) {
        self.directory = directory
        self.disk = disk
        let path = FormatFile.path(inMember: directory.member)
        let bytes = try disk.beginning(of: path, size: 40) ?? Array("1".utf8)
        let found = String(decoding: bytes.prefix { $0 > 0x20 }, as: UTF8.self)
        let isFlipped = ["2\n", "3 3\n"].contains { line in
            bytes.count == line.count
                && zip(bytes, line.utf8).reduce(0) { $0 + ($1.0 ^ $1.1).nonzeroBitCount } == 1
        }
        if isFlipped {
            // As without the file, the database tells its format, and the file is written anew.
            number = 1
        } else if let number = Int(found), (1...Self.newest).contains(number) {
            self.number = number
        } else if Int(found) ?? 0 > Self.newest {
            throw .laterFormat(path: path, found: found)
        } else {
            throw .database(
                "\(path) is damaged at offset 0: it should have the number of a format. Unless a later "
                    + "release has run on this directory: `rm \(path.shellWord)`")
        }
    }

    /// Has to be called before a member runs on a database of the newest format.
    func declareNewest() throws(BootError) {
        guard number < Self.newest else { return }
        do throws(DiskError) { try FormatFile.write(inMember: directory.member, on: disk) } catch {
            throw .disk(error)
        }
    }

    /// Gives an open database of format 1 the newest one. Its records stay the same.
    ///
    /// 1. They are copied into a new file, which is synced. 2. `member/format` gets the new number. 3. The
    /// new file is renamed over the old one. After a crash or with a full disk before 2 the earlier release
    /// still starts; before 3 the next start begins again.
    func convert(_ environment: Environment, logger: Logger) throws(BootError) {
        let path: Logger.Metadata = ["path": "\(environment.path)"]
        logger.info("converting the database to format \(Self.newest)", metadata: path)
        let failure = "cannot convert the database to format \(Self.newest)"
        try directory.space.makeDatabase(of: { StateSource(environment) }, failure: failure) {
            let successor = try environment.rewritten()
            try declareNewest()
            try environment.replace(with: successor) { exchange in exchange() }
        }
        logger.info("converted the database; earlier releases cannot start on it", metadata: path)
    }
}
