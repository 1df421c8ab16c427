/// Decides which calls are traced.
///
/// A caller with a trace has decided for all that follows from its call. Of the other calls so many of a
/// million are traced, chosen by the number of the trace as OpenTelemetry's `TraceIDRatioBased` does.
package struct Sampler: Sendable {
    /// The 63 lower bits of a trace that is kept are below it.
    private let bound: UInt64

    package init(perMillion: Int) {
        let share = max(0, min(perMillion, 1_000_000))
        // The quotient of 2^63 comes first, as the product has no place in 64 bits.
        bound = share == 1_000_000 ? 1 << 63 : (1 << 63) / 1_000_000 * UInt64(share)
    }

    package func keeps(_ trace: TraceID, of parent: TraceParent?) -> Bool {
        parent?.isSampled ?? (trace.low >> 1 < bound)
    }
}
