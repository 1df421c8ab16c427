import Net
import RunningMember
import Scheduling
import Services
import Testing

@testable import Server

@Suite struct WorkPoolTests {
    private let queue = WorkPool(bells: [], capacity: 400)
    private let now = MonotonicTime(nanoseconds: 0)

    @discardableResult private func add(_ id: UInt64, password: UInt64, user: Int = 0, client: Int = 0)
        -> Bool
    {
        let work = SlowWork.verify(password: Array("\(password)".utf8), hash: [])
        return queue.add(work, for: id, in: Lane(client: client, part: user), deadline: now + .seconds(7))
    }

    @Test func `the logins of another client or user do not wait behind a flood, nor are they refused`() {
        #expect((0..<300).count { add($0, password: $0) } == 200)
        #expect(add(1000, password: 0, client: 1) && add(1001, password: 0, user: 1))
        #expect((0..<4).map { _ in queue.next(at: now)?.ids } == [[0], [1000], [1001], [1]])
    }

    @Test func `equal checks are done once, but every hash by itself`() {
        for id: UInt64 in 0..<100 { add(id, password: id == 50 ? 1 : 0) }
        #expect(queue.next(at: now)?.ids.count == 99 && queue.next(at: now)?.ids == [50])
        for id: UInt64 in 0..<2 {
            _ = queue.add(
                .hash(password: [], cost: 4), for: id, in: Lane(client: 0, part: 0),
                deadline: now + .seconds(1))
        }
        #expect((0..<3).map { _ in queue.next(at: now)?.ids } == [[0], [1], nil])
    }

    @Test func `work whose calls have timed out is not done`() {
        add(1, password: 1)
        let next = queue.next(at: now + .seconds(7))
        #expect(next?.ids == [1] && next?.work == nil)
    }
}
