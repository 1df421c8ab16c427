import Invariants
import TestSupport
import Testing

struct InvariantTests {
    @Test func `one that holds does not make its message`() {
        var count = 0
        func message() -> String {
            count += 1
            return "Never."
        }
        invariant(true, message())
        #expect(count == 0)
    }

    @Test func `one that is broken ends the process with its text and its place`() async {
        let result = await #expect(processExitsWith: .failure, observing: [\.standardErrorContent]) {
            invariant(false, "Entry \(7) is applied twice.")
        }
        let said = text(result?.standardErrorContent ?? [])
        #expect(said.contains("Entry 7 is applied twice.") && said.contains("InvariantTests.swift"))
    }
}
