import Testing

@testable import Tracing

struct TraceParentTests {
    private let usual = "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"

    private func parse(_ header: String) -> TraceParent? { TraceParent(header: Array(header.utf8)) }

    @Test("a caller's header names its trace, its span, and whether it keeps them")
    func headerIsRead() {
        let trace = TraceID(high: 0x0af7_6519_16cd_43dd, low: 0x8448_eb21_1c80_319c)
        #expect(parse(usual) == TraceParent(trace: trace, span: 0xb7ad_6b71_6920_3331, isSampled: true))
        #expect(parse(String(usual.dropLast()) + "0")?.isSampled == false)
        #expect(parse(String(usual.dropLast(2)) + "03")?.isSampled == true, "other flags mean nothing here")
    }

    @Test("a later version may say more behind the flags, version 00 may not")
    func versions() {
        #expect(parse("01" + usual.dropFirst(2) + "-more") != nil)
        #expect(parse(usual + "-more") == nil)
        #expect(parse("ff" + usual.dropFirst(2)) == nil)
    }

    @Test("the caller's state is passed on if it is text")
    func state() {
        #expect(TraceParent.state(header: Array("a=b, c=d".utf8)) == Array("a=b, c=d".utf8))
        #expect(TraceParent.state(header: [0x61, 0x3d, 0xff]) == [])
        #expect(TraceParent.state(header: nil) == [])
    }

    @Test(
        "what is no valid header means nothing",
        arguments: [
            "", "00", "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331",
            "00-0AF7651916CD43DD8448EB211C80319C-b7ad6b7169203331-01",
            "00-00000000000000000000000000000000-b7ad6b7169203331-01",
            "00-0af7651916cd43dd8448eb211c80319c-0000000000000000-01",
            "00_0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01",
            "00-0af7651916cd43dd8448eb211c80319c-b7ad6b716920333x-01",
        ])
    func malformed(header: String) { #expect(parse(header) == nil) }
}

struct SamplerTests {
    @Test("the caller decides, else so many of a million traces are kept")
    func sampling() {
        let ids = TraceIDs()
        let traces = (0..<100_000).map { _ in ids.trace() }
        #expect(Set(traces).count == traces.count)
        func kept(_ rate: Int) -> Int { traces.count { Sampler(perMillion: rate).keeps($0, of: nil) } }
        #expect(kept(0) == 0)
        #expect(kept(1_000_000) == traces.count)
        #expect((24_000...26_000).contains(kept(250_000)))
        var parent = TraceParent(trace: traces[0], span: 1, isSampled: true)
        #expect(Sampler(perMillion: 0).keeps(parent.trace, of: parent))
        parent.isSampled = false
        #expect(!Sampler(perMillion: 1_000_000).keeps(parent.trace, of: parent))
    }
}
