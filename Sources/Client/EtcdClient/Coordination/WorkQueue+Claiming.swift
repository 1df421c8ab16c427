import Net

/// All free workers want the oldest item, and one gets it. The others back off for a random time, so that few
/// compete however many there are. That needs no further key, and a dead worker holds nobody up.
extension WorkQueue {
    /// The longest that a free worker leaves an item to others.
    private static let backoffMax: Duration = .seconds(5)
    /// With more free items than this, a worker does not wait to see whether others take them.
    private static let backlogMax = 100

    /// The IDs of the oldest items and of the claims of other workers.
    private struct Front {
        var items: Set<Bytes>
        var claims: Set<Bytes>

        var free: Set<Bytes> { items.subtracting(claims) }
    }

    func claimNext(with lease: Lease) async throws(EtcdError) -> LeasedKey? {
        var backoff = Duration.zero
        var hasWaited = false
        while true {
            let began = MonotonicTime.now()
            let claimed = try await client.get(.prefix(claims))
            let oldest = try await client.get(.prefix(items), limit: claimed.total + 1, keysOnly: true)
            let front = Front(
                items: Set(oldest.compactMap { $0.key.behind(items) }),
                claims: Set(claimed.filter { $0.lease != lease.id }.compactMap { $0.key.behind(claims) }))
            if let id = front.free.min() {
                let (item, claim) = (Bytes(items.array + id), Bytes(claims.array + id))
                if let held = try await lease.hold(claim, "", if: [.exists(item), .isMissing(claim)]) {
                    return held
                }
                backoff = longer(backoff, attemptBegan: began)
                await rest(upTo: backoff)
            } else {
                // A worker that has not lost yet goes for the next item at once.
                if hasWaited || backoff > .zero { backoff = longer(backoff, attemptBegan: began) }
                hasWaited = true
                try await waitForFreeItem(from: front, at: claimed.revision, backoff: backoff)
            }
        }
    }

    /// Returns when an item has stayed free during a backoff. Those that others take meanwhile cost no call.
    private func waitForFreeItem(
        from start: Front, at revision: Int64, backoff: Duration
    ) async throws(EtcdError) {
        let changes = client.changes(of: .prefix(Bytes(name.array + "/".utf8)), after: revision)
        var front = start
        var awaited: Set<Bytes> = []
        while let events = try await changes.nextEvents() {
            for event in events {
                if let id = event.keyValue.key.behind(items) { front.items.apply(event.kind, to: id) }
                if let id = event.keyValue.key.behind(claims) { front.claims.apply(event.kind, to: id) }
            }
            while await !changes.watcher.hasUnread, case let free = front.free, !free.isEmpty {
                guard awaited.isDisjoint(with: free) else { return }
                awaited = free
                await rest(upTo: backoff)
            }
            // Items may come faster than their events are read.
            if front.items.count > front.claims.count + Self.backlogMax { return }
        }
    }

    /// An attempt takes longer the more workers there are, so its time is the unit of the backoff.
    private func longer(_ backoff: Duration, attemptBegan: MonotonicTime) -> Duration {
        let attempt = MonotonicTime.now() - attemptBegan
        let limit = min(max(attempt * 100, .seconds(1)), Self.backoffMax)
        return min(max(backoff, attempt) * 8, limit)
    }

    private func rest(upTo backoff: Duration) async {
        await client.rest(backoff * Double.random(in: 0.125...1))
    }
}

extension Bytes {
    fileprivate func behind(_ prefix: Bytes) -> Bytes? {
        array.starts(with: prefix.array) ? Bytes(array[prefix.count...]) : nil
    }
}

extension Set<Bytes> {
    fileprivate mutating func apply(_ kind: Event.Kind, to id: Bytes) {
        if kind == .put { insert(id) } else { remove(id) }
    }
}
