import EtcdAPI

/// The calls of a run that have the same request. An entry does not say for which of them it is.
final class EqualCalls {
    /// The field of an InternalRaftRequest that holds the request, and its bytes.
    struct Request: Hashable {
        var field: Int
        var bytes: ArraySlice<UInt8>

        func hash(into hasher: inout Hasher) {
            // The hasher keeps no pointer.
            unsafe bytes.withUnsafeBytes { unsafe hasher.combine(bytes: $0) }
        }
    }

    let operation: Operation
    /// The ids under which members have proposed the request.
    var proposals: [UInt64] = []
    /// The number of calls that are neither proposed nor refused.
    var unspent = 0
    /// The users who have sent it. A member that takes authentication for off names none.
    var users: Set<String> = [""]

    init(_ operation: Operation) { self.operation = operation }
}

/// Learns what the entries of the services mean, and checks that each is for one call that was not refused.
extension Referee {
    func sent(_ operation: Operation, as kind: InternalRaftRequest.Kind, _ bytes: [UInt8]) -> EqualCalls {
        let request = EqualCalls.Request(field: Int(kind.rawValue), bytes: bytes[...])
        let calls = writes[request] ?? EqualCalls(operation)
        writes[request] = calls
        calls.unspent += 1
        return calls
    }

    /// One of the calls is proposed, or its client is told that it has no effect.
    func spend(_ calls: EqualCalls) {
        calls.unspent -= 1
        expect(calls.unspent >= 0, "a call is proposed twice, or proposed and refused: \(calls.operation)")
    }

    func proposedForClient(_ id: UInt64, _ data: [UInt8]) {
        let request = Self.request(in: data).map(withPassword)
        guard let calls = request.flatMap({ writes[$0] }) else {
            guard let operation = request.flatMap({ Operation(ofLock: $0) ?? Operation(ofLogin: $0) }) else {
                return fail("request \(id) is proposed, which no client has sent")
            }
            return proposed(id, operation, call: nil)
        }
        spend(calls)
        let user = Self.asker(in: data).user
        expect(calls.users.contains(user), "\(calls.operation) is proposed for \(user), who has not sent it")
        calls.proposals.append(id)
        proposed(id, calls.operation, call: calls)
    }

    /// Returns the lease. The entry has a LeaseRevokeRequest {1 id}.
    func proposedExpiry(_ id: UInt64, _ data: [UInt8]) -> Int64 {
        let lease = MessageReader.number(1, in: Self.request(in: data)?.bytes ?? [])
        proposed(id, .revoke(lease: lease), call: nil, isExpiry: true)
        return lease
    }

    private static func request(in data: [UInt8]) -> EqualCalls.Request? {
        var reader = MessageReader(data[...])
        while case (let field, .bytes(let bytes))? = reader.next() {
            // The field 100 is the header.
            if field != 100 { return EqualCalls.Request(field: field, bytes: bytes) }
        }
        return nil
    }
}
