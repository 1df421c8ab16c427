import Journal
import Transfer

/// The free space of one file system, and what a start says when there is too little.
package struct Space {
    private let path: String

    /// What a start needs at least: the files of an empty database, and the first records of the log.
    static let minimum: UInt64 = 1 << 20

    package init(at path: String) { self.path = path }

    private var free: UInt64 { SystemDisk().freeBytes(at: path) ?? .max }

    /// Has to be called before a database is created. LMDB writes its table of readers through a map, where a
    /// full disk ends the process with SIGBUS.
    func requireMinimum() throws(BootError) {
        if let shortage = shortage(of: Self.minimum) {
            throw .noSpace("no space left on device: \(shortage)")
        }
    }

    /// Runs `body`, which writes the state of the file `source` into a new database. If that fails, the error
    /// begins with `failure`, and says how much space is missing.
    func makeDatabase<R>(of source: String, failure: String, _ body: () throws -> R) throws(BootError) -> R {
        try makeDatabase(of: { try StateSource(path: source) }, failure: failure, body)
    }

    func makeDatabase<R>(
        of source: () throws -> StateSource, failure: String, _ body: () throws -> R
    ) throws(BootError) -> R {
        var reason = "no space left on device"
        if free >= Self.minimum {
            do { return try body() } catch { reason = "\(error)" }
        }
        let needed = ((try? source().databaseSizeMax()) ?? 0) + Self.minimum
        guard let shortage = shortage(of: needed) else { throw .database("\(failure): \(reason)") }
        throw .noSpace("\(failure): \(reason); \(shortage)")
    }

    /// The sentence for a failed call. If the disk is full, it says how much space a start needs.
    package static func describe(_ error: DiskError) -> String {
        let folder = error.path.lastIndex(of: "/").map { String(error.path[..<$0]) } ?? "."
        guard error.isOutOfSpace, let shortage = Space(at: folder).shortage(of: minimum) else {
            return error.description
        }
        return "\(error); \(shortage)"
    }

    /// Whether a start can make a database of `size` bytes here, and the sentence that says what it needs.
    /// It removes older files of `purged` bytes if it has to.
    package func room(forDatabaseOf size: UInt64, purged: UInt64) -> (isEnough: Bool, text: String) {
        let needed = size + Self.minimum - min(purged, size + Self.minimum)
        return (free >= needed, demand(free >= size + Self.minimum ? size + Self.minimum : needed))
    }

    /// Returns nil if `needed` bytes are free.
    private func shortage(of needed: UInt64) -> String? { free < needed ? demand(needed) : nil }

    private func demand(_ needed: UInt64) -> String {
        let megabyte: UInt64 = 1_000_000
        let found = SystemDisk().freeBytes(at: path).map { "there are \($0 / megabyte) MB" }
        return "a start needs \((needed + megabyte - 1) / megabyte) MB of free space in \(path), and "
            + (found ?? "it is not known how much there is")
    }
}
