import Raft

/// Collects readers, so that one ReadIndex round serves all that wait.
///
/// One batch is in flight at a time; readers that arrive meanwhile form the next one. When a batch gets no
/// answer for some ticks, or when the leader changes, the round is repeated under a new id, because a later
/// index serves as well. In etcd a change of the leader fails the readers. An answer to any id of the batch
/// serves it; answers to other ids are old and are ignored.
struct ReadBatches {
    private struct Reader {
        var token: UInt64
        var arrival: UInt64
    }

    /// The leader that was asked. In another term the same member has forgotten the round.
    struct Leadership: Equatable {
        var leader: MemberID
        var term: Term
    }

    private let limits: Replica.Limits
    private var ids: SeededGenerator
    private var waiting: [Reader] = []
    /// The readers in flight. An answer to any id of `asked` serves them.
    private var batch: [Reader] = []
    private var asked: [UInt64] = []
    private var askedAt: UInt64 = 0
    private var askedOf: Leadership?
    private var now: UInt64 = 0

    init(seed: UInt64, limits: Replica.Limits) {
        ids = SeededGenerator(seed: seed)
        self.limits = limits
    }

    mutating func ask(_ token: UInt64, refused: inout [UInt64]) {
        if waiting.count + batch.count < limits.readersMax {
            waiting.append(Reader(token: token, arrival: now))
        } else {
            refused.append(token)
        }
    }

    /// Returns the id of the round to begin now, or nil if none is needed.
    mutating func nextRound(leader: Leadership, at tick: UInt64) -> UInt64? {
        if batch.isEmpty {
            if waiting.isEmpty { return nil }
            swap(&batch, &waiting)
            asked.removeAll(keepingCapacity: true)
        } else {
            // No reader joins a batch that is in flight:
            // 1. The batch is asked for as id 1; a reader joins, and it is asked for again as id 2.
            // 2. The answer to id 1 comes: an index from before that reader came.
            let isLost = leader != askedOf || asked.isEmpty || tick - askedAt >= limits.readRetryTicks
            if !isLost { return nil }
        }
        askedAt = tick
        askedOf = leader
        let id = ids.next()
        asked.append(id)
        return id
    }

    /// Serves the batch with the answers of Raft, and removes these from `answers`.
    mutating func receive(
        _ answers: inout [ReadState], dropped: inout [UInt64], into readable: inout [ReadState]
    ) {
        if !answers.isEmpty {
            for answer in answers where asked.contains(answer.token) {
                for reader in batch { readable.append(ReadState(token: reader.token, index: answer.index)) }
                batch.removeAll(keepingCapacity: true)
                asked.removeAll(keepingCapacity: true)
            }
            answers.removeAll(keepingCapacity: true)
        }
        // A round that Raft has dropped is repeated as soon as a leader is known.
        if !dropped.isEmpty {
            asked.removeAll { dropped.contains($0) }
            dropped.removeAll(keepingCapacity: true)
        }
    }

    /// Drops readers that have waited too long.
    mutating func expire(at tick: UInt64, dropped: inout [UInt64]) {
        now = tick
        for reader in batch + waiting where tick - reader.arrival >= limits.requestTicks {
            dropped.append(reader.token)
        }
        batch.removeAll { tick - $0.arrival >= limits.requestTicks }
        waiting.removeAll { tick - $0.arrival >= limits.requestTicks }
        if batch.isEmpty { asked.removeAll(keepingCapacity: true) }
    }
}
