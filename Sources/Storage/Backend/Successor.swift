import Glibc

/// A complete, synced database file under a temporary name, open, that is to take the place of the one an
/// environment has open (`Environment.replace`). Dropped instead, it removes its files.
package struct Successor: ~Copyable {
    let path: String
    let generation: Generation
    private var isPlaced = false

    /// Takes over the file at `path`; it is removed when it cannot be opened.
    package init(of environment: Environment, at path: String) throws(BackendError) {
        do throws(BackendError) {
            generation = try environment.openGeneration(path)
        } catch {
            Successor.removeFiles(of: path)
            throw error
        }
        self.path = path
    }

    deinit {
        if !isPlaced { Successor.removeFiles(of: path) }
    }

    static func removeFiles(of path: String) {
        for suffix in ["", "-lock", ".lock"] { unsafe unlink(path + suffix) }
    }

    /// A view of the new file.
    package func read() throws(BackendError) -> ReadTransaction { try ReadTransaction(generation) }

    /// Takes such views, on any thread, as long as this is there.
    package var reads: @Sendable () throws(BackendError) -> ReadTransaction {
        let generation = generation
        return { () throws(BackendError) in try ReadTransaction(generation) }
    }

    /// Lets the kernel read ahead while `body` reads the whole file.
    package func readingAhead<R, E: Error>(_ body: () throws(E) -> R) throws(E) -> R {
        try generation.readingAhead(body)
    }

    /// Renames the file over `target`; returns when that is durable.
    mutating func place(over target: String) throws(BackendError) {
        // It is opened first, so that a lack of descriptors comes before the rename.
        let directory = try openDirectory(of: target)
        defer { close(directory) }
        try replaceFile(path, target)
        isPlaced = true
        do throws(BackendError) {
            // The reader table follows its database; LMDB has it open and does not mind.
            try replaceFile(path + "-lock", target + "-lock")
            try makeDurable(directory, target)
        } catch {
            throw .unsettled(path: target, reason: error.description)
        }
    }
}
