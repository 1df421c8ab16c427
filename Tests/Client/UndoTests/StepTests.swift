import EtcdAPI
import FoundationEssentials
import Testing

@testable import Undo

private func pair(_ value: String, key: String = "k", revision: Int64 = 5, lease: Int64 = 0) -> Pair {
    var pair = Pair()
    (pair.key, pair.value) = (Data(key.utf8), Data(value.utf8))
    (pair.modRevision, pair.lease, pair.version) = (revision, lease, value.isEmpty ? 0 : 1)
    return pair
}

/// An object of Kubernetes with one entry in its `data`.
private func object(_ kind: String, _ value: String) -> Pair {
    func field(_ number: UInt8, _ text: String) -> String {
        String(decoding: [number << 3 | 2, UInt8(text.utf8.count)], as: UTF8.self) + text
    }
    let body = field(1, field(1, "db")) + field(2, field(1, "mode") + field(2, value))
    return pair("k8s\0" + field(1, field(1, "v1") + field(2, kind)) + field(2, body))
}

@Suite struct StepTests {
    @Test(arguments: [true, false])
    func `a key with a lease is written only if that is asked for`(existed: Bool) {
        let writing: Step.Action = existed ? .change : .delete
        #expect(UndoScope().action(for: pair("v"), existed: existed) == writing)
        #expect(UndoScope().action(for: pair("v", lease: 7), existed: existed) == .leased)
        #expect(UndoScope(includesLeased: true).action(for: pair("v", lease: 7), existed: existed) == writing)
    }

    @Test func `a key of another revision is kept`() {
        let scope = UndoScope(includesLeased: true, revisions: RevisionSet([5...5]))
        #expect(scope.action(for: pair("v", revision: 5), existed: false) == .delete)
        #expect(scope.action(for: pair("v", revision: 6), existed: false) == .keep)
        #expect(UndoScope(keepsNewer: true).action(for: pair("v"), existed: true) == .keep)
    }

    @Test func `long values are shown around their first difference`() {
        let (head, lead) = (String(repeating: "a", count: 500), String(repeating: "a", count: 24))
        let previews = Step(action: .change, pair: pair(head + "1"), present: pair(head + "2\n")).previews
        #expect(previews.old == #"..."\#(lead)2\n" (502 B)"#)
        #expect(previews.new == #"..."\#(lead)1" (501 B)"#)
    }

    @Test func `a deletion shows the value and the lease that go, but no Secret`() {
        let previews = Step(action: .delete, pair: pair(""), present: pair("v", lease: 255)).previews
        #expect(previews.old == #""v" (lease ff)"#)
        #expect(previews.new == nil)
        let secret = pair(#"{"kind":"Secret","apiVersion":"v1","data":"hunter2"}"#)
        #expect(Step(action: .create, pair: secret).previews.new == "(a Secret of 52 B)")
    }

    @Test func `a change of a Kubernetes object is shown as YAML, without the data of a Secret`() {
        let step = Step(
            action: .change, pair: object("ConfigMap", "safe"), present: object("ConfigMap", "fast"))
        #expect(step.objectDifference?.suffix(3) == ["  data:", "-   mode: fast", "+   mode: safe"])
        #expect(step.previews.new == "(ConfigMap db, 43 B)")
        let secret = Step(action: .change, pair: object("Secret", "hunter2"), present: object("Secret", "x"))
        #expect(secret.objectDifference?.last == "+   mode: (hidden, 7 B)")
    }

    @Test func `the sorter gives the last state of each key that is not deleted`() async throws {
        var sorter = RecordSorter()
        for (key, value) in [("c", "1"), ("a", "1"), ("b", "1"), ("c", "2"), ("b", "")] {
            try sorter.add(pair(value, key: key))
        }
        let cursor = try sorter.finish()
        #expect(try await cursor.next() == pair("1", key: "a"))
        #expect(try await cursor.next() == pair("2", key: "c"))
        #expect(try await cursor.next() == nil)
    }
}
