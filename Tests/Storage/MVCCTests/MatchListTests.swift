import Testing

@testable import MVCC

@Suite struct MatchListTests {
    private let matches = [
        Match(createRevision: 2, modRevision: 3, version: 4, subFlags: 0, size: 5),
        Match(createRevision: .max - 1, modRevision: .max, version: .max - 2, subFlags: .max, size: .max),
        Match(createRevision: 6, modRevision: 7, version: 1, subFlags: Payload.lease | 8, size: 0),
    ]

    @Test(arguments: [true, false])
    func `matches come back as they were added, with versions only if these are kept`(hasVersions: Bool) {
        var list = MatchList(hasVersions: hasVersions)
        var expected: [Match] = []
        for var match in matches {
            list.append(match)
            if !hasVersions { (match.createRevision, match.version) = (0, 0) }
            expected.append(match)
        }
        #expect(Array(list) == expected)
        #expect(list.fieldBytes(of: 1..<3) == matches[1].fieldSize + matches[2].fieldSize)
        #expect(list.fieldBytes(of: 3..<3) == 0)
    }
}
