import Backend
import MemberCore
import Net
import Replication
import Store
import Testing

@testable import MVCC
@testable import Server

@Suite(.serialized) struct ShortPathTests {
    @Test func `what it takes is applied and answered when it returns`() throws {
        let loop = try Loopless()
        for _ in 0..<20 {
            let put = loop.put()
            let before = loop.member.store.keyspace.currentRevision
            #expect(try loop.takeWhenFree(put) == [put.tag])
            #expect(loop.member.store.keyspace.currentRevision == before + 1)
            #expect(loop.replies().isEmpty)
        }
    }

    @Test func `a loop is told of new revisions only while it has watchers`() throws {
        let loop = try Loopless()
        let hub = WatchHub(reader: loop.member.store.keyspace.makeReader(), number: 0)
        #expect(try #require(try loop.batchWhenFree(loop.put())).visible == nil)
        let watcher = hub.create(WatchOptions(range: KeyRange(key: [1]))).watcher
        let seen = try #require(try loop.batchWhenFree(loop.put()))
        #expect(seen.visible == loop.member.store.keyspace.currentRevision)
        hub.cancel(watcher)
        #expect(try #require(try loop.batchWhenFree(loop.put())).visible == nil)
    }

    @Test func `while the replica is at work nothing is taken, and nothing left behind`() throws {
        let loop = try Loopless()
        let path = try loop.path
        path.replica.work { _ in #expect(path.take([loop.put()], for: 0) == nil) }
        #expect(loop.member.links.switchboard.replica.isEmpty)
        let put = loop.put()
        #expect(try loop.takeWhenFree(put) == [put.tag])
        #expect(loop.replies().isEmpty)
    }

    @Test func `while the apply thread is at work the answer comes when it is done`() throws {
        let loop = try Loopless()
        let path = try loop.path
        let put = loop.put()
        var taken: AppliedBatch?
        path.apply.work { _ in
            for _ in 0..<2000 where taken == nil { taken = path.take([put], for: 0) }
            #expect(loop.replies().isEmpty)
        }
        #expect(try #require(taken).replies.isEmpty)
        #expect(loop.awaitReplies() == [put.tag])
    }

    @Test func `what others have queued is not its to do`() throws {
        let loop = try Loopless()
        let path = try loop.path
        let other = loop.put()
        #expect(path.replica.work { _ in loop.member.links.switchboard.replica.push(.proposals([other])) })
        let mine = loop.put()
        // Taken only if the replica's thread was quicker.
        let taken = try loop.take(mine)
        #expect(loop.awaitReplies() == [other.tag])
        if let taken { #expect(taken == [mine.tag]) }
    }

    @Test func `it waits for no flush: while that is too far behind, requests go the long way`() throws {
        let loop = try Loopless()
        let keyspace = loop.member.store.keyspace
        #expect(try loop.takeWhenFree(loop.put()) != nil)
        keyspace.add(unflushedBytes: 1 << 30, records: 0)
        loop.member.links.backlogs.reportUnflushed()
        let taken = try loop.take(loop.put())
        keyspace.add(unflushedBytes: -(1 << 30), records: 0)
        loop.member.links.backlogs.reportUnflushed()
        #expect(taken == nil)
        #expect(try loop.takeWhenFree(loop.put()) != nil)
    }

    @Test func `a proposal that reads a record goes the long way while the database is cold`() throws {
        let loop = try Loopless()
        loop.member.store.keyspace.environment.cache.markCold()
        #expect(try loop.takeWhenFree(loop.put()) != nil)
        for _ in 0..<20 { #expect(try loop.take(loop.put(keepsLease: true)) == nil) }
    }

    @Test func `large proposals go the long way`() throws {
        let loop = try Loopless()
        #expect(try loop.take(loop.put(valueBytes: ShortPath.bytesMax)) == nil)
    }
}
