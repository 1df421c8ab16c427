import Journal

/// `member/format`, which has the number of the format of a member's files as a line of text.
package enum FormatFile {
    /// What this release writes. `DataFormat` says what each number means.
    package static let newest = 3

    package static func path(inMember folder: String) -> String { folder + "/format" }

    /// Returns when the file says `newest` durably. After a crash it says that, or what it said before.
    package static func write(inMember folder: String, on disk: any Disk) throws(DiskError) {
        try disk.replace(path(inMember: folder), by: Array("\(newest) \(newest)\n".utf8))
    }
}
