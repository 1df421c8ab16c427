/// The folders of one member (docs/formats.md).
///
///     <data-dir>/member/snap/db            database
///     <data-dir>/member/snap/*.snap        snapshots
///     <data-dir>/member/wal/*.wal          log, unless --wal-dir says otherwise
package struct DataDirectory: Equatable, Sendable {
    package let root: String
    package let wal: String
    /// LMDB maps this file, so it is always a real one, whatever `Disk` the others are on.
    package let database: String

    /// An empty `wal` is the usual place. Only a simulated directory has its `database` somewhere else.
    package init(root: String, wal: String, database: String? = nil) {
        self.root = root
        self.wal = wal.isEmpty ? root + "/member/wal" : wal
        self.database = database ?? root + "/member/snap/db"
    }

    package var member: String { root + "/member" }
    package var snapshots: String { member + "/snap" }

    /// The file system of the database.
    var space: Space { Space(at: String(database[..<(database.lastIndex(of: "/") ?? database.endIndex)])) }
}
