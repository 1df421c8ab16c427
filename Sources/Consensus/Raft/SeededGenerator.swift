/// SplitMix64 as a value. It is the only source of random numbers in this module, so that a run depends on
/// its seed alone.
///
/// Source: Steele, Lea, Flood, "Fast Splittable Pseudorandom Number Generators" (2014), figure 17.
package struct SeededGenerator: RandomNumberGenerator, Sendable {
    private var state: UInt64

    package init(seed: UInt64) { state = seed }

    package mutating func next() -> UInt64 {
        state &+= 0x9E37_79B9_7F4A_7C15  // wraps by design: arithmetic modulo 2^64
        var z = state
        z = (z ^ (z >> 30)) &* 0xBF58_476D_1CE4_E5B9
        z = (z ^ (z >> 27)) &* 0x94D0_49BB_1331_11EB
        return z ^ (z >> 31)
    }

    /// A number in `0..<bound`; the bias of the modulo is below `bound / 2^64`. Requires `bound > 0`.
    package mutating func below(_ bound: UInt64) -> UInt64 {
        invariant(bound > 0, "A random number below 0 was asked for.")
        return next() % bound
    }
}
