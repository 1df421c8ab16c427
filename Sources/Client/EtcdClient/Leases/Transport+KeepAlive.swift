import EtcdAPI
import Logging
import Net

/// The times that follow from one grant or renewal of a lease.
struct LeaseTerm {
    /// When the request was made. The server counts from a later time, however late its response comes.
    let start: MonotonicTime
    let timeToLive: Duration

    /// A lease is renewed three times in its time to live, as by etcd's own client.
    var renewal: MonotonicTime { start + timeToLive / 3 }
    /// When work under the lease is cancelled, so that it has the last sixth of the time to stop.
    var endOfWork: MonotonicTime { start + timeToLive * 5 / 6 }
    var end: MonotonicTime { start + timeToLive }
}

/// Renewals run on the client's own thread, so a busy program does not delay them.
extension Transport {
    /// Grants a lease, and begins to renew it.
    func grant(_ request: LeaseGrantRequest, for client: Client) async throws(EtcdError) -> Lease {
        let start = MonotonicTime.now()
        let response: LeaseGrantResponse = try decoded(
            await ask(.leaseGrant, encoded(request), within: client.timeout))
        let id = LeaseID(rawValue: response.id)
        var term = LeaseTerm(start: start, timeToLive: .seconds(response.ttl))
        if .now() > term.renewal {
            // The time may have gone into connecting or into an election, while the lease is fresh.
            let longest = LeaseTerm(start: .now(), timeToLive: term.timeToLive)
            term = await renew(id, within: longest) ?? term
        }
        return Lease(client, id, term, on: self)
    }

    /// Renews a lease until the returned task is cancelled or the lease is lost, and then opens `ending`.
    /// Once `working` is open, the lease counts as lost at `LeaseTerm.endOfWork`.
    func keepAlive(
        _ lease: LeaseID, from first: LeaseTerm, working: Latch, ending: Latch
    ) -> Task<Void, Never> {
        Task {
            var current: LeaseTerm? = first
            while let term = current, !ending.isOpen {
                let timer = loop.schedule(at: term.endOfWork) { [self] in
                    if working.isOpen { giveUp(lease, ending) }
                }
                await rest(term.timeToLive, until: term.renewal)
                current = await renew(lease, within: term)
                loop.cancel(timer)
            }
            giveUp(lease, ending, isLoss: !Task.isCancelled && !isClosed)
        }
    }

    private func giveUp(_ lease: LeaseID, _ ending: Latch, isLoss: Bool = true) {
        if isLoss, !ending.isOpen {
            configuration.logger?.warning("a lease of etcd is lost", metadata: ["lease": "\(lease)"])
        }
        ending.open()
    }

    /// Tries until the term ends. Returns the next term, or nil if the lease is lost.
    private func renew(_ lease: LeaseID, within term: LeaseTerm) async -> LeaseTerm? {
        var request = LeaseKeepAliveRequest()
        request.id = lease.rawValue
        // A member that has fallen silent must not use up the time in which another could renew the lease.
        let timeout = endpoints.count > 1 ? max(term.timeToLive / 4, .seconds(2)) : term.timeToLive
        while case let start = MonotonicTime.now(), start < term.end, !isClosed {
            do throws(EtcdError) {
                let response: LeaseKeepAliveResponse = try decoded(
                    await ask(.leaseKeepAlive, encoded(request), within: min(timeout, term.end - start)))
                return response.ttl > 0 ? LeaseTerm(start: start, timeToLive: .seconds(response.ttl)) : nil
            } catch {
                if Task.isCancelled { return nil }
                await rest(min(term.timeToLive / 30, Self.pauseMax), until: term.end)
            }
        }
        return nil
    }
}
