import Pacing

/// What a simulated disk holds.
extension SimulatedDisk {
    /// One change of a directory: names, and the files that they have afterwards (nil: none).
    typealias Change = [(name: String, node: Int?)]

    struct Directory {
        var current: [String: Int] = [:]
        var durable: [String: Int] = [:]
        var pending: [Change] = []
    }

    struct State {
        var files: [Int: SimulatedFile] = [:]
        var directories: [Int: Directory] = [0: Directory()]
        var nextNode = 1
        var open: [Int32: Int] = [:]
        var nextDescriptor: Int32 = 3
        /// Node to the descriptor that locked it.
        var locks: [Int: Int32] = [:]
        /// Descriptors whose writes go past the page cache.
        var bypassing: Set<Int32> = []
        var backlog: UInt64 = 0
        var syncedBacklogs: [UInt64] = []
        var freeBytes: UInt64?
        /// The bytes that all files may have together, and whether a write has needed more.
        var capacity: Int?
        var hasRunFull = false
        var steps = 0
        var fault = Fault.none
        var pacer: Pacer?

        /// What is left of the capacity. A removed file counts while it is open.
        var room: Int? {
            guard let capacity else { return nil }
            let nodes = Set(directories.values.flatMap(\.current.values)).union(open.values)
            return max(nodes.reduce(capacity) { $0 - (files[$1]?.bytes.count ?? 0) }, 0)
        }
    }
}
