import EtcdAPI
import HTTP
import Net
import Raft
import Replication
import Scheduling
import Store

/// A read that waits until this member is known to be up to date.
enum PendingRead {
    case range(GRPCCall, RangeQuery)
    case rangeStream(GRPCCall, RangeQuery)
    case txn(GRPCCall, ReadOnlyTransaction)
    /// A backup or a hash.
    case maintenance(GRPCCall, Method, MaintenanceOperation)
    case memberList(GRPCCall)
    case authStatus(GRPCCall)
    case downgrade(GRPCCall, DowngradeRequest)
    case authenticate(GRPCCall, Login)
    /// A call that may depend on a token, a permission or a revision which this member lacks.
    case admission(ParkedCall)
    /// The time a lease has left, and its keys where wanted.
    case timeToLive(GRPCCall, lease: Int64, KeysOfLease)
    /// Renewals of one stream, up to those that came before this round was asked for.
    case renewals(KeepAliveStream, round: UInt64)
    /// A read of a Lock or Election call.
    case step(any QueueStep)

    var subject: ReadSubject { if case .renewals = self { .leases } else { .keys } }

    /// Whether it is answered from this member's own state if no majority confirms a ReadIndex.
    var mayBeStale: Bool {
        switch self {
        case .range(_, let query), .rangeStream(_, let query): query.serializable
        case .txn(_, let transaction): transaction.isSerializable
        case .maintenance: true
        default: false
        }
    }

    /// The bytes of its request, if its answer lists pairs.
    var listingBytes: Int? {
        switch self {
        case .range(_, let query), .rangeStream(_, let query): query.key.count + query.rangeEnd.count
        case .txn(_, let transaction): transaction.request.count
        default: nil
        }
    }

    /// The bytes of its request that it holds.
    var heldBytes: Int {
        switch self {
        case .admission(let parked): parked.request.count
        case .authenticate(_, let login): login.byteCount
        case .downgrade(_, let request): request.version.utf8.count
        default: listingBytes ?? 0
        }
    }

    /// It is inlined, so that the request of a Range is not copied with its call.
    @inline(__always) var call: (GRPCCall, Method)? {
        switch self {
        case .range(let call, _): (call, .range)
        case .rangeStream(let call, _): (call, .rangeStream)
        case .txn(let call, _): (call, .txn)
        case .maintenance(let call, let method, _): (call, method)
        case .memberList(let call): (call, .memberList)
        case .authStatus(let call): (call, .authStatus)
        case .downgrade(let call, _): (call, .downgrade)
        case .authenticate(let call, _): (call, .authenticate)
        case .admission(let parked): (parked.call, parked.method)
        case .timeToLive(let call, _, _): (call, .leaseTimeToLive)
        case .renewals, .step: nil
        }
    }
}

/// The linearizable reads of an event loop, in rounds. The reads of one pass share one ReadIndex, because a
/// read point serves every read that arrived before it was asked for (Raft thesis §6.4).
///
/// A round without an answer is asked for again, and fails after the request timeout. It keeps its token, so
/// that the first answer serves it, however late that comes.
struct ReadRounds {
    /// Half an election timeout, which is several round trips, and at least etcd's 500 ms.
    let retryInterval: Duration

    /// The term that this member leads, and the present time of the clock of its lease.
    typealias Leadership = (term: Term, time: Duration)

    private struct Round {
        var reads: [PendingRead]
        var subject: ReadSubject
        /// When it was asked for first.
        var asked: MonotonicTime
        var leadership: Leadership?
        var deadline: MonotonicTime
        var retryAt: MonotonicTime
    }

    private var gathered: [PendingRead] = []
    private var gatheredRenewals: [PendingRead] = []
    private var rounds: [UInt64: Round] = [:]
    /// The number of the round that new reads join.
    private(set) var number: UInt64 = 1
    /// What the answered rounds say about this member's leadership.
    private(set) var lease: LeaderLease

    init(tick: Duration, electionTimeout: Duration) {
        lease = LeaderLease(tick: tick)
        retryInterval = max(.milliseconds(500), electionTimeout / 2)
    }

    /// The number of waiting reads.
    var count: Int { rounds.values.reduce(gathered.count + gatheredRenewals.count) { $0 + $1.reads.count } }
    /// The subject of the next round to launch. Nil if no read is gathered.
    var gatheredSubject: ReadSubject? { (gatheredRenewals.first ?? gathered.first)?.subject }

    /// Adds a read to the round that the end of this pass asks for. Its request counts as memory in use until
    /// `GRPCCall.releaseRequest`.
    mutating func gather(_ read: PendingRead) {
        if let (call, _) = read.call {
            call.times.waiting = .readPoint
            call.requestMemory = call.reserveRequest(bytes: read.heldBytes)
        }
        if read.subject == .leases { gatheredRenewals.append(read) } else { gathered.append(read) }
    }

    /// Makes a round of the gathered reads of a subject, under `token`.
    mutating func launch(
        _ subject: ReadSubject, token: UInt64, leadership: Leadership?, now: MonotonicTime, timeout: Duration
    ) {
        rounds[token] = Round(
            reads: subject == .leases ? gatheredRenewals : gathered, subject: subject, asked: now,
            leadership: leadership, deadline: now + timeout, retryAt: now + retryInterval)
        if subject == .leases {
            gatheredRenewals.removeAll()
        } else {
            gathered.removeAll(keepingCapacity: true)
        }
        number += 1
    }

    /// The reads of an answered round; empty for a token that was answered before, or given up.
    mutating func answered(_ token: UInt64) -> [PendingRead] {
        guard let round = rounds.removeValue(forKey: token) else { return [] }
        if let (term, time) = round.leadership { lease.confirm(term, asked: time) }
        return round.reads
    }

    /// Takes those reads out of an answered round that `mayBeStale`. The others wait for a later answer.
    mutating func answeredInPart(_ token: UInt64) -> [PendingRead] {
        defer { rounds[token]?.reads.removeAll(where: \.mayBeStale) }
        return rounds[token]?.reads.filter(\.mayBeStale) ?? []
    }

    /// Takes out every read whose round is past its deadline.
    mutating func removeExpired(now: MonotonicTime) -> [PendingRead] {
        tokens { $0.deadline <= now }.flatMap { rounds.removeValue(forKey: $0)?.reads ?? [] }
    }

    /// The rounds that must now be asked for again.
    mutating func retry(now: MonotonicTime) -> [(token: UInt64, subject: ReadSubject)] {
        let tokens = tokens { $0.retryAt <= now }
        for token in tokens { rounds[token]?.retryAt = now + retryInterval }
        return tokens.compactMap { token in rounds[token].map { (token, $0.subject) } }
    }

    /// The oldest round comes first, so that the order does not depend on hashes.
    private func tokens(where isWanted: (Round) -> Bool) -> [UInt64] {
        rounds.isEmpty ? [] : rounds.compactMap { isWanted($1) ? $0 : nil }.sorted()
    }

    /// Takes out some of the reads whose rounds were asked for. `isMeant` is also told when that was.
    mutating func remove(where isMeant: (PendingRead, _ asked: MonotonicTime) -> Bool) -> [PendingRead] {
        tokens { round in round.reads.contains { isMeant($0, round.asked) } }.flatMap { token in
            guard let round = rounds[token] else { return [PendingRead]() }
            rounds[token]?.reads = round.reads.filter { !isMeant($0, round.asked) }
            return round.reads.filter { isMeant($0, round.asked) }
        }
    }

    /// Takes out everything.
    mutating func removeAll() -> [PendingRead] {
        let all = rounds.keys.sorted().flatMap { rounds[$0]?.reads ?? [] } + gathered + gatheredRenewals
        (rounds, gathered, gatheredRenewals) = ([:], [], [])
        return all
    }
}
