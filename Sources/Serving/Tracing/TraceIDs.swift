import Synchronization

/// The number that all spans of a trace share.
package struct TraceID: Hashable, Sendable {
    package var high: UInt64
    package var low: UInt64

    package init(high: UInt64, low: UInt64) {
        self.high = high
        self.low = low
    }
}

/// New numbers for traces and spans, from any thread, without a lock or a system call.
///
/// Each is a mix of a common count with random numbers of this process (splitmix64). So two members give the
/// same number to a trace as seldom as two random numbers of 128 bits are the same.
package final class TraceIDs: Sendable {
    private let count = Atomic<UInt64>(0)
    private let seeds: (high: UInt64, low: UInt64)

    package init() {
        seeds = (UInt64.random(in: .min ... .max), UInt64.random(in: .min ... .max))
    }

    package func trace() -> TraceID {
        let number = draw()
        return TraceID(high: Self.mix(seeds.high &+ number), low: Self.mix(seeds.low &+ number))
    }

    /// Not 0, which means none.
    package func span() -> UInt64 { max(1, Self.mix(seeds.high ^ seeds.low &+ draw())) }

    private func draw() -> UInt64 {
        count.wrappingAdd(0x9e37_79b9_7f4a_7c15, ordering: .relaxed).newValue
    }

    private static func mix(_ value: UInt64) -> UInt64 {
        var value = value
        value = (value ^ value >> 30) &* 0xbf58_476d_1ce4_e5b9
        value = (value ^ value >> 27) &* 0x94d0_49bb_1331_11eb
        return value ^ value >> 31
    }
}
