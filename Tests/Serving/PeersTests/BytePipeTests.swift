import Synchronization
import Testing

@testable import Peers

@Suite struct BytePipeTests {
    /// One read of the socket may bring several chunks, and the thread may take a piece between them.
    @Test func `a loop that was told to wait is woken although it has written again`() throws {
        let wakes = Atomic(0)
        let pipe = try BytePipe(capacity: 8) { wakes.add(1, ordering: .relaxed) }
        #expect([2, 3, 3].map { pipe.writeFromLoop(Array(repeating: 0, count: $0)) } == [true, true, false])
        _ = pipe.readFromThread()
        _ = pipe.writeFromLoop([0])
        #expect(wakes.load(ordering: .relaxed) == 0)
        for _ in 0..<3 { _ = pipe.readFromThread() }
        #expect(wakes.load(ordering: .relaxed) == 1)
    }
}
