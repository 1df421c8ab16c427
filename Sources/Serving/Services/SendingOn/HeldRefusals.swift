import EtcdAPI
import HTTP
import Net

/// Delays one refusal of a connection whose stream of renewals was sent on, so that the stream gets away.
///
/// 1. All calls of a Go client take its three endpoints in turn. The stream is refused here.
/// 2. The client opens it again after 500 ms. After an even number of calls, the turn is here again.
/// 3. Under a steady load that repeats itself until the lease expires.
///
/// One call fewer in that time shifts the turn.
struct HeldRefusals {
    private struct Hold {
        let until: MonotonicTime
        var refusal: (call: GRPCCall, method: Method)?
    }

    /// A little more than the client's pause (client/v3/lease.go).
    private static let time = Duration.milliseconds(550)
    /// A call with an earlier deadline is not held.
    private static let timeLeftMin = Duration.seconds(2)

    /// By the numbers of the connections.
    private var holds: [UInt64: Hold] = [:]

    mutating func noteRefusal(ofRenewals call: GRPCCall, at now: MonotonicTime) {
        if holds[call.connectionNumber] == nil { holds[call.connectionNumber] = Hold(until: now + Self.time) }
    }

    /// Returns whether it keeps this call, which would otherwise be sent on now.
    mutating func keeps(_ call: GRPCCall, _ method: Method, at now: MonotonicTime) -> Bool {
        guard let hold = holds[call.connectionNumber], hold.refusal == nil,
            call.deadline.map({ $0 - now >= Self.timeLeftMin }) ?? true
        else { return false }
        holds[call.connectionNumber]?.refusal = (call, method)
        return true
    }

    /// Takes out the calls that have to be sent on by this time.
    mutating func takeDue(at now: MonotonicTime) -> [(call: GRPCCall, method: Method)] {
        if holds.isEmpty { return [] }
        return holds.filter { $0.value.until <= now }.keys.sorted().compactMap {
            holds.removeValue(forKey: $0)?.refusal
        }
    }
}
