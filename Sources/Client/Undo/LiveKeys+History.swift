import EtcdAPI
import EtcdClient
import FoundationEssentials

/// What a list of changes may lack.
package struct HistoryGaps: Sendable {
    /// Changes before this revision are compacted.
    package var compacted: Int64?
    /// The server fell silent without confirming that it had sent everything.
    package var isEndUnconfirmed = false
}

extension LiveKeys {
    /// A server ignores the question for its progress while the watch is behind, so it is repeated.
    private static let progressInterval: Duration = .milliseconds(25)

    /// Calls `body` with each change in these revisions, the oldest first. Only a watch tells of deletions.
    /// `recover` gets the revisions that are compacted, and returns true if it has told of their changes.
    package func forEachChange(
        in revisions: ClosedRange<Int64>, recover: (ClosedRange<Int64>) throws -> Bool = { _ in false },
        _ body: (EtcdAPI.Event) throws -> Void
    ) async throws -> HistoryGaps {
        var request = WatchCreateRequest()
        (request.key, request.rangeEnd) = (Data(range.key), Data(range.end))
        (request.startRevision, request.fragment) = (revisions.lowerBound, true)
        let asksProgress = await tellsProgress()
        var (watcher, gaps, told) = (client.watcher(request), HistoryGaps(), revisions.lowerBound - 1)
        while let response = try await next(of: watcher, asksProgress: asksProgress) {
            if response.compactRevision > request.startRevision {
                request.startRevision = response.compactRevision
                let last = min(response.compactRevision, revisions.upperBound)
                if told < last, try recover((told + 1)...last) {
                    if last == revisions.upperBound { return gaps }
                    (told, request.startRevision) = (last, last + 1)
                } else {
                    gaps.compacted = response.compactRevision
                    if let kept = try await survivor(of: request.startRevision), kept.kv.modRevision > told {
                        try body(kept)
                        told = kept.kv.modRevision
                    }
                }
                watcher = client.watcher(request)
                continue
            }
            if response.canceled { throw EtcdError(ending: response) }
            for event in response.events where event.kv.modRevision <= revisions.upperBound {
                try body(event)
            }
            told = response.events.last?.kv.modRevision ?? response.header.revision
            if told >= revisions.upperBound, !response.fragment { return gaps }
        }
        // The silence may be that of a cluster that has failed meanwhile.
        _ = try await header()
        gaps.isEndUnconfirmed = true
        return gaps
    }

    /// Returns the write that a compaction has kept of a single key. No watch tells of it.
    private func survivor(of compaction: Int64) async throws(EtcdError) -> EtcdAPI.Event? {
        guard range.end.isEmpty else { return nil }
        let response: RangeResponse = try await client.ask(.range, request(at: compaction))
        guard let pair = response.kvs.first, pair.modRevision < compaction else { return nil }
        var event = EtcdAPI.Event()
        event.kv = pair
        return event
    }

    /// Before 3.4.25 and 3.5.8 etcd answers with its newest revision even while the watch is behind.
    /// Source: `progressIfSync` in etcd's mvcc/watchable_store.go.
    private func tellsProgress() async -> Bool {
        // These releases tell their status to any user.
        guard let status: StatusResponse = try? await client.ask(.status, StatusRequest()) else {
            return true
        }
        let version = status.version.split(separator: ".").compactMap { Int($0) }
        return !version.lexicographicallyPrecedes(version.starts(with: [3, 5]) ? [3, 5, 8] : [3, 4, 25])
    }

    /// Returns nil if nothing comes for the time of a call.
    private func next(of watcher: Watcher, asksProgress: Bool) async throws -> EtcdAPI.WatchResponse? {
        try await withThrowingTaskGroup(of: EtcdAPI.WatchResponse?.self) { group in
            group.addTask { try await watcher.next() }
            group.addTask {
                let deadline = ContinuousClock.now + (timeout ?? .seconds(5))
                while .now < deadline {
                    await client.rest(Self.progressInterval)
                    try Task.checkCancellation()
                    if asksProgress { await watcher.askProgress() }
                }
                return nil
            }
            defer { group.cancelAll() }
            return try await group.next() ?? nil
        }
    }
}
