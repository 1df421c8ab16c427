import EtcdAPI
import HTTP
import Invariants
import Net

/// Durations in plain memory, counted in rows of buckets whose bounds double, as the histograms of etcd have
/// them. Most are below the first bound: a comparison and two additions each.
package struct DurationTable: Sendable {
    /// The first bound, in nanoseconds.
    private let unit: Int64
    /// Of a row: one more than there are bounds.
    private let width: Int
    private var counts: [UInt64]
    /// The nanoseconds of each row.
    private var times: [LifetimeSum]

    init(unit: Int64, bounds: Int, rows: Int) {
        self.unit = unit
        width = bounds + 1
        counts = [UInt64](repeating: 0, count: rows * width)
        times = [LifetimeSum](repeating: LifetimeSum(), count: rows)
    }

    mutating func add(_ time: Int64, to row: Int) {
        var place = 0
        if time > unit {
            let units = (time - 1) / unit
            place = min(Int64.bitWidth - units.leadingZeroBitCount, width - 1)
        }
        counts[row * width + place] += 1
        times[row] += time
    }

    /// What a histogram takes over: observations by bucket, and their sum in seconds. Nil: there were none.
    package subscript(row: Int) -> (buckets: [UInt64], seconds: Double)? {
        let buckets = Array(counts[row * width..<(row + 1) * width])
        return buckets.allSatisfy { $0 == 0 } ? nil : (buckets, times[row].value * 1e-9)
    }

    static func += (sum: inout DurationTable, more: DurationTable) {
        for place in sum.counts.indices { sum.counts[place] += more.counts[place] }
        for row in sum.times.indices { sum.times[row] += more.times[row] }
    }
}

/// How long calls took, and the reads among them.
struct CallDurations {
    /// etcd_server_request_duration_seconds: two rows for each method, of calls that failed and of others.
    private(set) var requests = DurationTable(unit: 1_000_000, bounds: 14, rows: 2 * Method.allCases.count)
    /// etcd_server_range_duration_seconds: failed, and others.
    private(set) var ranges = DurationTable(unit: 100_000, bounds: 20, rows: 2)

    mutating func ended(_ method: Method, isSuccess: Bool, nanoseconds: Int64) {
        requests.add(nanoseconds, to: 2 * method.rawValue + (isSuccess ? 1 : 0))
    }

    mutating func ranged(isSuccess: Bool, nanoseconds: Int64) {
        ranges.add(nanoseconds, to: isSuccess ? 1 : 0)
    }

    static func += (sum: inout CallDurations, more: CallDurations) {
        sum.requests += more.requests
        sum.ranges += more.ranges
    }
}

/// The call of a loop that ended last.
struct EndedCall {
    var ended = MonotonicTime(nanoseconds: 0)
    /// Since its headers came.
    var time = Duration.zero
    var code = GRPCCode.ok
}
