import Journal

/// `member/format`, which has the number of the format of a member's files as a line of text.
package enum FormatFile {
    /// What this release writes without and with compression. `DataFormat` says what each number means.
    package static let (plain, compressed) = (3, 4)

    package static func path(inMember folder: String) -> String { folder + "/format" }

    /// Returns when the file has the number durably. After a crash it says that, or what it said before.
    package static func write(_ number: Int, inMember folder: String, on disk: any Disk) throws(DiskError) {
        try disk.replace(path(inMember: folder), by: Array("\(number) \(number)\n".utf8))
    }
}
