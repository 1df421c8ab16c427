import Journal

/// The file `db.damaged`, by which a running member tells its next start to rebuild the database. It has
/// the reason as text.
package struct DamageMark {
    private let path: String
    private let disk = SystemDisk()

    package init(in directory: DataDirectory) { path = directory.database + ".damaged" }

    /// A failure is passed over: a start verifies every record, and so finds what is lasting without a mark.
    package func set(reason: String) {
        guard let file = try? disk.open(path, .create(permissions: 0o600)) else { return }
        defer { disk.close(file) }
        let bytes = Array(reason.utf8)
        // The span does not outlive the bytes.
        try? unsafe disk.write(file, at: 0, bytes.span.bytes)
    }

    /// Nil if there is no mark.
    var reason: String? {
        guard let file = try? disk.open(path, .read) else { return nil }
        defer { disk.close(file) }
        var bytes: [UInt8] = []
        try? disk.read(file, at: 0, count: 4096, into: &bytes)
        return bytes.isEmpty ? "it is marked as damaged" : String(decoding: bytes, as: UTF8.self)
    }

    func remove() throws(BootError) {
        do throws(DiskError) { try disk.remove(path) } catch { throw .disk(error) }
    }
}
