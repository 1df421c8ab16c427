import Backend

/// The `RecordCache` of an event loop of the server: the pending tail, and what the kernel has of the
/// database file.
package final class DatabaseCache: RecordCache {
    /// The nanoseconds between two samples. One takes about as long as reading ten records.
    private static let samplingInterval: Int64 = 1_000_000

    private let keyspace: Keyspace
    private let pages: PageCache
    private let requests: PageRequests
    private let clock: () -> Int64
    private let wake: @Sendable () -> Void
    private var missing: MissingPages?
    private var nextSample: Int64 = 0

    /// `clock` returns nanoseconds. `wake` is called on another thread when a read has ended.
    package init(
        _ keyspace: Keyspace, _ requests: PageRequests, clock: @escaping () -> Int64,
        wake: @escaping @Sendable () -> Void
    ) {
        (self.keyspace, pages, self.requests) = (keyspace, keyspace.environment.cache, requests)
        (self.clock, self.wake) = (clock, wake)
    }

    package var isCold: Bool { pages.isCold }

    package func sample(_ record: Revision) {
        let now = clock()
        guard now >= nextSample else { return }
        nextSample = now + Self.samplingInterval
        _ = holds([record])
    }

    package func holds(_ records: [Revision]) -> Bool {
        let stored = keyspace.stored(of: records)
        return stored.isEmpty || finds { $0.look(for: stored) }
    }

    package func reach(from: Revision, through: Revision) -> ClosedRange<Revision>? {
        var reach = Revision(main: .max)...Revision(main: .max)
        let tailStart = keyspace.tailStart
        guard from < tailStart else { return reach }
        let end = RevisionKey(min(through, tailStart)).storedBytes
        // The buffers do not leave their closures.
        func revision(_ key: [UInt8]) -> Revision? {
            unsafe key.withUnsafeBytes { unsafe RevisionKey($0)?.revision }
        }
        let isPresent = finds { probe in
            let bounds = unsafe RevisionKey(from).withBytes { unsafe probe.look(from: $0, through: end) }
            guard let bounds, let middle = revision(bounds.middle), let last = revision(bounds.last) else {
                return
            }
            reach = min(middle, last)...last
        }
        return isPresent ? reach : nil
    }

    package func readMissing() -> DiskRead? { missing.take().map { requests.add($0, ended: wake) } }

    package func forgetMissing() { missing = nil }

    private func finds(_ look: (inout PageProbe) -> Void) -> Bool {
        // Without a view the read that follows fails too, and says why.
        guard let view = try? keyspace.environment.read() else { return true }
        defer { extendLifetime(view) }
        var probe = PageProbe(view, waitsForTree: !isCold)
        look(&probe)
        guard let found = probe.missingPages else { return true }
        if missing?.add(found) == nil { missing = found }
        return false
    }
}

extension Keyspace {
    /// The records from this one on are in the pending tail.
    fileprivate var tailStart: Revision { lock.read { tail.first } ?? Revision(main: .max) }

    fileprivate func stored(of records: [Revision]) -> [Revision] {
        let start = tailStart
        return records.filter { $0 < start }
    }

    /// Reads these records into memory side by side, and waits for them. It is for the apply thread.
    package func load(_ records: [Revision]) {
        let stored = stored(of: records)
        if !stored.isEmpty { try? environment.read(.vital).load { $0.look(for: stored) } }
    }
}

extension PageProbe {
    fileprivate mutating func look(for records: [Revision]) {
        // The key does not leave the closure.
        for record in records { unsafe RevisionKey(record).withBytes { unsafe look(for: $0) } }
    }
}
