extension Disk {
    /// Returns when the file at `path` has these bytes durably. After a crash it has them, or is as before.
    package func replace(_ path: String, by bytes: [UInt8]) throws(DiskError) {
        let temporary = path + ".tmp"
        let file = try open(temporary, .create(permissions: 0o600))
        defer { close(file) }
        // The span does not outlive the bytes.
        try unsafe write(file, at: 0, bytes.span.bytes)
        try sync(file)
        try rename(temporary, to: path)
        try syncDirectory(parent(of: path))
    }
}
