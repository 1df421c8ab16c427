import Journal

/// The file `db.damaged`, by which a running member tells its next start to rebuild the database. It has
/// the reason as text.
package struct DamageMark {
    private let path: String
    private let disk = SystemDisk()

    /// Begins the reason if the member has met the damage where it could not go on.
    private static let unusable = "it cannot be used: "

    package init(in directory: DataDirectory) { path = directory.database + ".damaged" }

    /// A failure is passed over: a start verifies every record, and so finds what is lasting without a mark.
    package func set(reason: String, isUsable: Bool = true) {
        if !isUsable { try? disk.remove(path) }
        guard let file = try? disk.open(path, .create(permissions: 0o600)) else { return }
        defer { disk.close(file) }
        let bytes = Array(((isUsable ? "" : Self.unusable) + reason).utf8)
        // The span does not outlive the bytes.
        try? unsafe disk.write(file, at: 0, bytes.span.bytes)
    }

    /// Nil if there is no mark.
    var reason: String? {
        guard let bytes = try? disk.beginning(of: path, size: 4096) else { return nil }
        return bytes.isEmpty ? "it is marked as damaged" : String(decoding: bytes, as: UTF8.self)
    }

    /// Whether the next start may go on with the database if nothing can replace it.
    var isUsable: Bool { reason?.hasPrefix(Self.unusable) != true }

    func remove() throws(BootError) {
        try onDisk(disk.remove(path))
    }
}
