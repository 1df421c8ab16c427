/// Pages that a `PageProbe` has not found in memory. They keep their file open.
package struct MissingPages: Sendable {
    let file: Generation
    var extents: [Extent]

    /// Those of a file that was replaced meanwhile are given up.
    package mutating func add(_ later: MissingPages) {
        if later.file === file { extents += later.extents } else { self = later }
    }
}

extension ReadTransaction {
    /// Reads the pages that `look` asks for side by side, and waits for them. It is for threads that may wait
    /// for the disk, and does nothing while the database is warm. A failure is left to the read that follows.
    package borrowing func load(_ look: (inout PageProbe) -> Void) {
        guard generation.cache.isCold else { return }
        // The first probe mostly ends at the leaves of the tree. The second one finds the blocks.
        for waitsForTree in [false, true] {
            var (probe, round) = (PageProbe(self, waitsForTree: waitsForTree), ReadRound())
            look(&probe)
            if probe.missing.isEmpty { return }
            for request in probe.missing.asRequests {
                round.start(request, of: generation)
                if round.isFull { round.finish() }
            }
            round.finish()
        }
    }
}

/// Keeps the disk ahead of a walk through bucket `key`, on a thread that may wait for it.
struct WalkPrefetch {
    private let hasValues: Bool
    /// The key at which the next blocks are asked for; nil when the last ones were.
    private var mark: [UInt8]? = []

    init(hasValues: Bool = true) { self.hasValues = hasValues }

    /// Has to be called with the key at which the walk begins, and with each that it comes to.
    @inline(__always) mutating func reached(_ key: UnsafeRawBufferPointer, in view: borrowing ReadTransaction)
    {
        guard let mark, unsafe mark.withUnsafeBytes({ unsafe key.order(to: $0) >= 0 }) else { return }
        var probe = PageProbe(view, waitsForTree: true)
        self.mark = unsafe probe.look(from: key, hasValues: hasValues)?.middle
        for request in probe.missing.asRequests { view.generation.startReading(request) }
    }
}
