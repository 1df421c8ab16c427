import Journal

/// `member/format`, which has the number of the format of a member's files as a line of text.
package enum FormatFile {
    /// What this release writes without and with compression. `DataFormat` says what each number means.
    package static let (plain, compressed) = (3, 4)
    /// That of a directory which has a `BumpMark`, or has ever had the entry of a `RevisionBump`.
    package static let bumped = 5

    package static func path(inMember folder: String) -> String { folder + "/format" }

    /// The number in the file; nil if there is none. A start also looks for damage, by `DataFormat`.
    package static func read(inMember folder: String, on disk: any Disk) -> Int? {
        guard let file = try? disk.open(path(inMember: folder), .read) else { return nil }
        defer { disk.close(file) }
        var bytes: [UInt8] = []
        try? disk.read(file, at: 0, count: 40, into: &bytes)
        return Int(String(decoding: bytes.prefix { $0 > 0x20 }, as: UTF8.self))
    }

    /// Returns when the file has the number durably. After a crash it says that, or what it said before.
    package static func write(_ number: Int, inMember folder: String, on disk: any Disk) throws(DiskError) {
        try disk.replace(path(inMember: folder), by: Array("\(number) \(number)\n".utf8))
    }
}
