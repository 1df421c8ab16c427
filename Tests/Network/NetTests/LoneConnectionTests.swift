import Testing

@testable import Net

@Suite struct `A loop that serves one connection only` {
    /// A pass at `microseconds` in which `sockets` are ready; whether it is for one connection.
    private func pass(_ detector: inout LoneConnectionDetector, at microseconds: Int64, _ sockets: UInt64...)
        -> Bool
    {
        detector.beginPass(at: MonotonicTime(nanoseconds: microseconds * 1000))
        for socket in sockets { detector.heard(socket) }
        return detector.isForOneConnection
    }

    @Test func `one connection that never rests has the loop for itself after some passes`() {
        var detector = LoneConnectionDetector()
        _ = pass(&detector, at: 100_000, 1, 2)
        let passes = (1...20).map { pass(&detector, at: 100_000 + $0 * 100, 1) }
        let lone = NetLimits.lonePasses + 1  // the first pass says nothing yet of the next
        #expect(passes == Array(repeating: false, count: lone - 1) + Array(repeating: true, count: 21 - lone))
    }

    @Test func `two connections by turns never have it`() {
        var detector = LoneConnectionDetector()
        _ = pass(&detector, at: 100_000, 1, 2)
        for turn in 1...40 {
            #expect(!pass(&detector, at: 100_000 + Int64(turn) * 100, UInt64(turn % 2)))
        }
    }

    @Test func `a second connection ends it, and passes without a socket change nothing`() {
        var detector = LoneConnectionDetector()
        for turn in 0..<20 { _ = pass(&detector, at: 100_000 + Int64(turn) * 100, 1) }
        #expect(!pass(&detector, at: 102_000))
        #expect(pass(&detector, at: 102_100, 1))
        #expect(!pass(&detector, at: 102_200, 1, 2))
        #expect(!pass(&detector, at: 102_300, 1))
    }

    @Test func `whoever comes after a quiet time has it, unless another comes with them`() {
        var detector = LoneConnectionDetector()
        _ = pass(&detector, at: 100_000, 1)
        #expect(!pass(&detector, at: 101_999, 2))
        #expect(pass(&detector, at: 103_999, 3))
        #expect(!pass(&detector, at: 106_000, 1, 2))
        #expect(!pass(&detector, at: 106_100, 4))
        // In a pass for the doorbell no connection is heard.
        #expect(!pass(&detector, at: 107_500))
        #expect(pass(&detector, at: 108_100, 5))
    }

    @Test func `what came while the loop waited does not come after a quiet time`() {
        var detector = LoneConnectionDetector()
        #expect(pass(&detector, at: 100_000, 1))
        detector.waited(until: MonotonicTime(nanoseconds: 103_000_000))
        #expect(!pass(&detector, at: 103_100, 2))
    }
}
