import Testing

@testable import Undo

@Suite struct DifferencesTests {
    @Test func `a changed line is shown with two lines on each side`() {
        let old = "abcdefg".map(String.init)
        #expect(
            differences(from: old, to: old.map { $0 == "d" ? "x" : $0 })
                == ["  ...", "  b", "  c", "- d", "+ x", "  e", "  f", "  ..."])
        #expect(differences(from: old, to: old).isEmpty)
    }

    @Test func `accents that are encoded differently differ`() {
        #expect(differences(from: ["\u{e9}"], to: ["e\u{301}"]).count == 2)
    }
}
