import Backend
import Journal
import Logging
import Raft
import Store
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
/// 4: the database and the log may be compressed (`ValueCompression`, `CompressedRecords`). With
/// --storage-compression=none a directory returns to 3 when nothing in its database is compressed.
///
/// 5: the log may have a `RevisionBump`, and leases may be retired. Only a directory that may have lost
/// writes gets this number, and it keeps it, with or without compression.
///
/// A release that stores anything so that an earlier one would misread it raises `newest`, and converts what
/// it finds of a lower number at start. `member/format` has the number; without that file it is 1. Every
/// number has an archive in Tests/Acceptance/Formats that each later release must open whole.
///
/// A flipped bit turns 2 into 3 or 6. So from format 3 on the line has the number twice, as in `3 3`.
struct DataFormat {
    static let newest = FormatFile.bumped

    private let directory: DataDirectory
    private let disk: any Disk
    /// What `member/format` says.
    private var number: Int

    /// Refuses what a later release has written, before anything is changed.
    init(of directory: DataDirectory, on disk: any Disk) throws(BootError) {
        self.directory = directory
        self.disk = disk
        let path = FormatFile.path(inMember: directory.member)
        let bytes = try disk.beginning(of: path, size: 40) ?? Array("1".utf8)
        let found = String(decoding: bytes.prefix { $0 > 0x20 }, as: UTF8.self)
        let isFlipped = ["2\n", "3 3\n", "4 4\n", "5 5\n"].contains { line in
            bytes.count == line.count
                && zip(bytes, line.utf8).reduce(0) { $0 + ($1.0 ^ $1.1).nonzeroBitCount } == 1
        }
        if isFlipped {
            // As without the file, database and log tell their format, and the file is written anew.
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

    /// Has to be called before anything of that format is written.
    mutating func declare(_ new: Int) throws(BootError) {
        guard new != number, number != FormatFile.bumped else { return }
        try onDisk(FormatFile.write(new, inMember: directory.member, on: disk))
        number = new
    }

    /// Gives the directory of a member that does not compress the lowest format that it can have.
    ///
    /// The database is left as it is, because expanding it would take minutes and several times its space.
    /// When that has nothing compressed any more, the log is expanded. The member can run without that.
    mutating func declarePlain(_ boot: inout Boot, walsMax: Int, logger: Logger) throws(BootError) {
        if number == FormatFile.bumped { return }
        guard !boot.environment.hasCompressedValues else {
            logger.info(
                "the data directory keeps format 4 until a defragmentation and a restart"
            )
            return try declare(FormatFile.compressed)
        }
        let (wasCompressed, isUnknown) = (number == FormatFile.compressed, number == 1)
        do throws(JournalError) {
            if wasCompressed { try Self.shortenWAL(of: &boot, toAtMost: walsMax) }
            if wasCompressed || isUnknown { try boot.log.expand(leavingSegments: 2) }
        } catch {
            guard boot.log.failure == nil else { throw BootError(error) }
            let isOutOfSpace = if case .disk(let failure) = error { failure.isOutOfSpace } else { false }
            guard wasCompressed || isOutOfSpace else { return try declare(FormatFile.plain) }
            logger.warning(
                "the data directory keeps format 4, because its WAL cannot be expanded",
                metadata: ["error": "\(error)"])
            return try declare(FormatFile.compressed)
        }
        try declare(FormatFile.plain)
        if wasCompressed { logger.info("the data directory has format 3 again") }
    }

    /// Removes the segments that the database has, if the plain WAL would be larger than --max-wals allows.
    private static func shortenWAL(of boot: inout Boot, toAtMost walsMax: Int) throws(JournalError) {
        guard walsMax > 0, !boot.isHealing, try boot.log.exceedsIfPlain(segments: walsMax) else { return }
        let applied = boot.state.applied
        if applied.id.index > boot.lastSnapshot { try boot.log.saveSnapshot(applied) }
        boot.lastSnapshot = applied.id.index
        boot.log.release(upTo: applied.id.index)
        _ = try boot.log.purge(maxWALs: 1)
    }

    /// Gives an open database of format 1 the newest one. Its records stay the same.
    ///
    /// 1. They are copied into a new file, which is synced. 2. `member/format` gets the new number. 3. The
    /// new file is renamed over the old one. After a crash or with a full disk before 2 the earlier release
    /// still starts; before 3 the next start begins again.
    mutating func convert(_ environment: Environment, logger: Logger) throws(BootError) {
        let new = environment.compression == nil ? FormatFile.plain : FormatFile.compressed
        let path: Logger.Metadata = ["path": "\(environment.path)"]
        logger.info("converting the database to format \(new)", metadata: path)
        let failure = "cannot convert the database to format \(new)"
        try directory.space.makeDatabase(of: { StateSource(environment) }, failure: failure) {
            let successor = try environment.rewritten(environment.compression)
            try declare(new)
            try environment.replace(with: successor) { exchange in exchange() }
        }
        logger.info("converted the database; earlier releases cannot start on it", metadata: path)
    }
}
