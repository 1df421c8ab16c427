import EtcdAPI
import FoundationEssentials
import MVCC
import SwiftProtobuf
import TestSupport
import Testing

@testable import Services

/// Random writes, watches, cancels and compactions on streams whose clients read now and then. The clock
/// stands still, so no tick makes up for a wake-up that is lost.
@Suite struct WatchHistoryTests {
    private struct Watch {
        let stream: UInt32
        let request: WatchCreateRequest
        var isCancelled = false
    }

    private final class Run {
        let member: TestMember
        let streams: [UInt32]
        var random: Seeded
        var history: [Event] = []
        var watches: [Watch] = []
        private var pairs: [Data: KeyValue] = [:]

        init(seed: UInt64) throws {
            let member = try TestMember(window: 1024) { $0.watchFragmentBytes = 50_000 }
            self.member = member
            streams = (0..<3).map { _ in member.open(.watch) }
            random = Seeded(seed: seed)
        }

        func step() throws {
            let first = 10 + random.below(20)
            let keys = (first...first + random.below(12)).map { data("k\($0)") }
            let (start, end) = (keys[0], keys[keys.count - 1] + [0])
            let current = member.keyspace.currentRevision
            switch random.below(16) {
            case 0...4: try put(keys, size: random.one(in: 4) ? 30_000 : 10)
            case 5: try delete(keys, from: start, to: end)
            case 6...8:
                let request = WatchCreateRequest.with {
                    ($0.key, $0.rangeEnd, $0.watchID) = (start, end, Int64(watches.count + 1))
                    $0.startRevision = max(1, current + 1 - Int64(random.below(8)))
                    ($0.prevKv, $0.fragment) = (random.one(in: 2), random.one(in: 3))
                }
                watches.append(Watch(stream: streams[random.below(3)], request: request))
                try member.send(
                    watches[watches.count - 1].stream, WatchRequest.with { $0.createRequest = request })
            case 9 where !watches.isEmpty:
                let place = random.below(watches.count)
                watches[place].isCancelled = true
                try member.send(
                    watches[place].stream, WatchRequest.with { $0.cancelRequest.watchID = Int64(place + 1) })
            case 10 where current - 6 > max(0, member.keyspace.compactedRevision):
                let _: CompactionResponse = try member.call(
                    .compact, CompactionRequest.with { $0.revision = current - 6 })
            default: member.allow(streams[random.below(3)], UInt32(1 + random.below(1 << 20)))
            }
        }

        private func put(_ keys: [Data], size: Int) throws {
            let value = Data(repeating: UInt8(random.below(256)), count: size)
            let request = TxnRequest.with { $0.success = keys.map { .put($0, value, lease: 0) } }
            let revision = try member.call(.txn, request, as: TxnResponse.self).header.revision
            for key in keys {
                var event = Event()
                if let previous = pairs[key] { event.prevKv = previous }
                event.kv = .with {
                    ($0.key, $0.value, $0.modRevision) = (key, value, revision)
                    $0.createRevision = pairs[key]?.createRevision ?? revision
                    $0.version = (pairs[key]?.version ?? 0) + 1
                }
                pairs[key] = event.kv
                history.append(event)
            }
        }

        private func delete(_ keys: [Data], from start: Data, to end: Data) throws {
            let request = DeleteRangeRequest.with { ($0.key, $0.rangeEnd) = (start, end) }
            let revision = try member.call(.deleteRange, request, as: DeleteRangeResponse.self).header
                .revision
            for key in keys {
                guard let previous = pairs.removeValue(forKey: key) else { continue }
                var event = Event()
                (event.type, event.prevKv) = (.delete, previous)
                event.kv = .with { ($0.key, $0.modRevision) = (key, revision) }
                history.append(event)
            }
        }
    }

    @Test(arguments: 0..<4 as Range<UInt64>)
    func `every event comes once and in order, without a later write`(seed: UInt64) throws {
        let run = try Run(seed: seed)
        for _ in 0..<120 { try run.step() }
        for stream in run.streams { run.member.allow(stream, 1 << 30) }
        let responses = try run.streams.flatMap { try run.member.responses($0, WatchResponse.self) }
        for watch in run.watches {
            let (request, own) = (watch.request, responses.filter { $0.watchID == watch.request.watchID })
            let expected = run.history.filter {
                $0.kv.modRevision >= request.startRevision
                    && !$0.kv.key.lexicographicallyPrecedes(request.key)
                    && $0.kv.key.lexicographicallyPrecedes(request.rangeEnd)
            }
            let events = own.flatMap(\.events)
            let isRight = zip(events, expected).allSatisfy { event, change in
                let isCompacted = change.kv.modRevision <= run.member.keyspace.compactedRevision
                let mayLackPrevious = !request.prevKv || isCompacted || !change.hasPrevKv
                return event.type == change.type && event.kv == change.kv
                    && (event.hasPrevKv ? request.prevKv && event.prevKv == change.prevKv : mayLackPrevious)
            }
            let isEnded = watch.isCancelled || own.last?.compactRevision ?? 0 > request.startRevision
            #expect(isRight && own.first?.created == true && own.last?.canceled == isEnded)
            #expect(isEnded ? events.count <= expected.count : events.count == expected.count)
        }
        #expect(run.member.services.watches.watchers.hub.laggingCount == 0)
    }
}
