import Journal

/// A file at the top of an archive by which a member without data asks `etcdutl archive copy` whether its
/// store is empty (--guard-archive-copy). The member makes the file empty, and the copier writes the answer.
package struct CopyInquiry: Sendable {
    package enum State: String, Sendable {
        case asked = ""
        case storeIsEmpty = "empty"
        case storeHasArchive = "occupied"
        case storeIsUnreadable = "unreadable"
    }

    private let path: String

    package init(archive: String) { path = archive + "/inquiry" }

    /// Nil if no member asks.
    package var state: State? {
        guard let handle = try? FileHandle(path, .read, on: SystemDisk()) else { return nil }
        var bytes: [UInt8] = []
        try? handle.disk.read(handle.file, at: 0, count: 20, into: &bytes)
        return State(rawValue: String(decoding: bytes, as: UTF8.self))
    }

    package func set(_ state: State) throws(DiskError) {
        try SystemDisk().makeFolder(parent(of: path))
        try SystemDisk().replace(path, by: Array(state.rawValue.utf8))
    }

    /// A file that stays only makes the copier list its store once more in each round.
    package func withdraw() { try? SystemDisk().remove(path) }
}
