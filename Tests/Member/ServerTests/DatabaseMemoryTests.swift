import Testing

@testable import Server

@Suite struct DatabaseMemoryTests {
    private func room(_ meminfo: String, locksPages: Bool = false, limit: Int? = nil) -> Int {
        let files = ["/proc/meminfo": meminfo, "/proc/self/status": "RssAnon:\t 100 kB\nRssFile:\t 400 kB\n"]
        return DatabaseMemory.room(locksPages: locksPages, limit: limit, installed: 8100 << 10) { files[$0] }
            >> 10
    }

    @Test func `the database gets three quarters of what the machine or the group has left`() {
        #expect(room("MemAvailable: 4000 kB") == 3000)
        #expect(room("MemAvailable: 4000 kB", locksPages: true) == 3300)
        #expect(room("MemAvailable: 4000 kB", limit: 500 << 10) == 300)
        #expect(room("MemAvailable: 4000 kB", limit: 50 << 10) == 0)
        #expect(room("MemFree: 100 kB\nCached: 300 kB") == 300)
        #expect(room("") == 6000)
        #expect(room("", limit: 500 << 10) == 300)
    }
}
