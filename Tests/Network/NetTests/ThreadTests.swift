import CPlatform
import Glibc
import Synchronization
import Testing

@testable import Net

/// Of the calling thread.
private func niceness() -> Int32 { getpriority(Int32(PRIO_PROCESS.rawValue), 0) }

@Suite struct ThreadTests {
    @Test func `one that stands back leaves the others as they are`() throws {
        let before = niceness()
        let inside = Mutex<[Int32]>([])
        let thread = try Thread(name: "polite") {
            let first = niceness()
            platform_thread_stand_back(5)
            inside.withLock { $0 = [first, niceness()] }
        }
        thread.join()
        #expect(inside.withLock { $0 } == [before, min(before + 5, 19)])
        #expect(niceness() == before)
    }

    @Test func `the helper of a thread that stands back does not stand back twice`() throws {
        let given = niceness()
        let inside = Mutex<Int32>(0)
        let thread = try Thread(name: "polite") {
            platform_thread_stand_back(5)
            platform_thread_stand_back(5)
            inside.withLock { $0 = niceness() }
        }
        thread.join()
        #expect(inside.withLock { $0 } == min(given + 5, 19))
    }
}
