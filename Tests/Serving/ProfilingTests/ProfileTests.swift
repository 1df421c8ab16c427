import TestSupport
import Testing
import Wire

@testable import Profiling

struct ProfileTests {
    @Test func `each address has one location, and a return address stands for its call`() throws {
        let file = ProgramFile(start: 0x1000, end: 0x2000, offset: 0, path: "/none")
        let stacks: [[UInt64]: Int] = [[0x1010, 0x1801]: 3, [0x10, 0x1801, 0x3001]: 1]
        let profile = Profile(stacks, files: [file], time: .seconds(2), began: .zero)
        let fields = try Fields(decoding: profile.encoded)
        let locations = try fields.all(4).map { try Fields(decoding: $0) }
        #expect(locations.map { $0.number(1) } == [1, 2, 3, 4])
        #expect(locations.map { $0.number(3) } == [0x10, 0x1010, 0x1800, 0x3000])
        #expect(locations.map { $0.number(2) } == [0, 1, 1, 0], "Only two lie in the file.")
        #expect(fields.all(2).count == 2 && fields.number(10) == 2_000_000_000)
        #expect(fields.all(6).map { text($0) } == ["", "samples", "count", "cpu", "nanoseconds", "/none"])
    }
}
