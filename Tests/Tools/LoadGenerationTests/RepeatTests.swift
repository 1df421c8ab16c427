import HTTP
import Testing

@testable import LoadGeneration

@Suite struct RepeatTests {
    @Test func `only a fill repeats what an overloaded member has refused, and not for ever`() {
        let refusal = GRPCStatus(.unknown, "etcdserver: too many requests")
        var plan = LoadPlan()
        plan.reconnects = true
        #expect(!plan.repeats(refusal, after: .zero))
        plan.outlastsOverload = true
        #expect(plan.repeats(refusal, after: .seconds(59)) && !plan.repeats(refusal, after: .seconds(60)))
        #expect(!plan.repeats(GRPCStatus(.unknown, "etcdserver: permission denied"), after: .zero))
    }
}
