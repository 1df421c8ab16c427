/// What a copy in another store needs of one run.
///
/// Runs are copied one by one, because a mirror of the whole archive would be emptied by the first member
/// that starts on a new disk.
package struct RunCopy {
    package let folder: String
    /// The names of files that the copy does not need: unfinished ones, and those that were merged.
    package let needless: [String]
    /// Whether the copy may drop what the run does not have. If not, it may hold the only sound files.
    package let isWhole: Bool
}

extension Catalog {
    /// One for each run from which something can be restored.
    package var copies: [RunCopy] {
        runs.filter { !$0.bases.isEmpty }.map { run in
            RunCopy(
                folder: run.folder,
                needless: Archiver.temporaryNames + run.merged.map(\.file.header.name.text),
                isWhole: run.faults.isEmpty)
        }
    }
}
