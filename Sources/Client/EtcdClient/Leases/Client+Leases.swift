import EtcdAPI

/// What a server says of a lease.
public struct LeaseStatus: Sendable {
    /// How long it lasts after a renewal, and how much of that is left.
    public let timeToLive: Duration
    public let remaining: Duration
    /// The keys that end with it, where they were asked for.
    public let keys: [Bytes]
}

extension Client {
    /// Makes a lease that keeps itself alive (`Lease`). Servers may grant more than they are asked for, and
    /// count whole seconds.
    public func grantLease(timeToLive: Duration) async throws(EtcdError) -> Lease {
        var request = LeaseGrantRequest()
        let time = min(max(timeToLive, .zero), .seconds(Int64.max)).components
        request.ttl = time.seconds + (time.attoseconds > 0 ? 1 : 0)
        return try await transport.grant(request, for: self)
    }

    /// Ends a lease, and deletes its keys.
    public func revokeLease(_ lease: LeaseID) async throws(EtcdError) {
        var request = LeaseRevokeRequest()
        request.id = lease.rawValue
        let _: LeaseRevokeResponse = try await ask(.leaseRevoke, request)
    }

    /// How a lease stands; nil: there is no such lease (any more).
    public func leaseStatus(_ lease: LeaseID, withKeys: Bool = false) async throws(EtcdError) -> LeaseStatus?
    {
        var request = LeaseTimeToLiveRequest()
        request.id = lease.rawValue
        request.keys = withKeys
        let response: LeaseTimeToLiveResponse = try await ask(.leaseTimeToLive, request)
        if response.ttl < 0 { return nil }
        return LeaseStatus(
            timeToLive: .seconds(response.grantedTtl), remaining: .seconds(response.ttl),
            keys: response.keys.map(Bytes.init))
    }

    /// All leases there are.
    public func leases() async throws(EtcdError) -> [LeaseID] {
        let response: LeaseLeasesResponse = try await ask(.leaseLeases, LeaseLeasesRequest())
        return response.leases.map { LeaseID(rawValue: $0.id) }
    }
}
