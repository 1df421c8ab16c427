import Raft

/// What a reader has to see.
package enum ReadSubject: Sendable {
    /// Everything that a client may have been shown.
    case keys
    /// Only which leases exist. Followers commit no entry that changes this, so a leader need not wait for
    /// the entries that it has told them to be durable.
    case leases
}

/// Collects readers, so that one ReadIndex round serves all that wait.
///
/// Rounds overlap, but begin at least `spacing` apart while one is in flight. An answer serves the readers
/// that came before its round was asked for. When the last round gets no answer for some ticks, or when the
/// leader changes, another one begins, because a later index serves as well. In etcd a change of the leader
/// fails the readers. Answers to unknown ids are old and are ignored.
///
/// A reader is given out only with an index that this member knows to be committed. Another index may be
/// beyond the log of the next leader, who is then asked again.
struct ReadBatches {
    /// Where a round trip is shorter than this, one round follows the other, which costs the fewest messages.
    static let spacing = Duration.milliseconds(1)
    private static let inFlightMax = 64

    private struct Reader {
        var token: UInt64
        var arrival: UInt64
        /// The number of the first round that begins after its arrival.
        var round: UInt64
        var subject: ReadSubject
        /// Its read point, once a round is answered.
        var index = LogIndex(0)
    }

    /// The leader that was asked. In another term the same member has forgotten the round.
    struct Leadership: Equatable {
        var leader: MemberID
        var term: Term
    }

    private let limits: Replica.Limits
    private var ids: SeededGenerator
    /// In the order of their arrival.
    private var readers: [Reader] = []
    /// Those before them, whose read points are not committed yet.
    private var answered: [Reader] = []
    private var inFlight: [(id: UInt64, number: UInt64)] = []
    /// The round that began last.
    private var last = (number: 0 as UInt64, tick: 0 as UInt64, time: Duration.zero)
    private var askedOf: Leadership?
    private var now: UInt64 = 0

    init(seed: UInt64, limits: Replica.Limits) {
        ids = SeededGenerator(seed: seed)
        self.limits = limits
    }

    mutating func ask(_ token: UInt64, of subject: ReadSubject, refused: inout [UInt64]) {
        guard readers.count + answered.count < limits.readersMax else { return refused.append(token) }
        readers.append(Reader(token: token, arrival: now, round: last.number + 1, subject: subject))
    }

    var awaitsCommit: Bool { !answered.isEmpty }

    /// When a round is to begin beside those in flight. Nil if no reader waits for that.
    var due: Duration? {
        let isWanted =
            readers.last?.round ?? 0 > last.number && (1..<Self.inFlightMax).contains(inFlight.count)
        return isWanted ? last.time + Self.spacing : nil
    }

    /// Returns the id of the round to begin now, or nil if none is needed.
    mutating func nextRound(leader: Leadership, at tick: UInt64, _ time: Duration) -> UInt64? {
        if leader != askedOf, !answered.isEmpty { readers = exchange(&answered, with: []) + readers }
        if readers.isEmpty { return nil }
        let isLost = leader != askedOf || inFlight.isEmpty || tick - last.tick >= limits.readRetryTicks
        guard isLost || due.map({ $0 <= time }) == true else { return nil }
        (last, askedOf) = ((last.number + 1, tick, time), leader)
        let id = ids.next()
        inFlight.append((id, last.number))
        return id
    }

    /// Serves readers with the answers of Raft, and removes these from `answers`.
    mutating func receive(
        _ answers: inout [ReadState], dropped: inout [UInt64], _ status: Node.Status,
        into readable: inout [ReadState]
    ) {
        if !answers.isEmpty {
            for answer in answers { take(answer, status) }
            answers.removeAll(keepingCapacity: true)
        }
        if !answered.isEmpty {
            for reader in answered where reader.index <= status.committed {
                readable.append(ReadState(token: reader.token, index: reader.index))
            }
            answered.removeAll { $0.index <= status.committed }
        }
        // A round that Raft has dropped is repeated as soon as a leader is known.
        if !dropped.isEmpty {
            inFlight.removeAll { dropped.contains($0.id) }
            dropped.removeAll(keepingCapacity: true)
        }
    }

    private mutating func take(_ answer: ReadState, _ status: Node.Status) {
        guard let number = inFlight.first(where: { $0.id == answer.token })?.number else { return }
        let count = readers.firstIndex { $0.round > number } ?? readers.count
        for var reader in readers[..<count] {
            let isDecidedHere = reader.subject == .leases && status.role == .leader
            reader.index = isDecidedHere ? min(answer.index, status.committed) : answer.index
            answered.append(reader)
        }
        readers.removeFirst(count)
        forgetNeedlessRounds()
    }

    /// Drops readers that have waited too long.
    mutating func expire(at tick: UInt64, dropped: inout [UInt64]) {
        now = tick
        let isOld = { [limits] (reader: Reader) in tick - reader.arrival >= limits.requestTicks }
        dropped += (answered + readers).filter(isOld).map(\.token)
        answered.removeAll(where: isOld)
        readers.removeAll(where: isOld)
        forgetNeedlessRounds()
    }

    private mutating func forgetNeedlessRounds() {
        let oldest = readers.first?.round ?? .max
        inFlight.removeAll { $0.number < oldest }
    }
}
