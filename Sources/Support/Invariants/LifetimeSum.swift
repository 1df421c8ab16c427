/// A sum that is kept for as long as a process runs, and cannot trap.
///
/// 64 bits are too few for durations: they hold 292 years of nanoseconds, which 10,000 open streams add up
/// to in eleven days. These 128 bits hold 2^64 additions of any amount.
@usableFromInline package struct LifetimeSum: Sendable, Equatable {
    @usableFromInline var total: Int128 = 0

    package init() {}

    @inlinable package static func += (sum: inout LifetimeSum, amount: Int64) { sum.total &+= Int128(amount) }

    package static func += (sum: inout LifetimeSum, other: LifetimeSum) { sum.total &+= other.total }

    package var value: Double { Double(total) }
}
