import Logging
import Raft
import Store
import Telemetry
import Time

/// Logs who leads, who wants to lead, and why the leadership has changed. The texts are those of etcd's raft,
/// which tools count, with an additional `reason`. Belongs to the replica thread.
///
/// The replica reports changes without their reason. The reason is found in what came before: the messages of
/// the last turn, the ticks without a leader, or a stall.
struct LeadershipLog {
    /// What the last messages of other members say about the next leader.
    private enum Sign {
        /// The leader has asked this member to take over.
        case offered(by: MemberID)
        /// A member wants to lead: because the leader has asked it to, or because it does not hear the
        /// leader.
        case campaign(of: MemberID, isTransfer: Bool)
    }

    private let localID: MemberID
    private let pace: Pace
    private let logger: Logger
    /// Counts the heartbeats that were sent too late.
    private let lateHeartbeats: Counter
    private var lateLines = LineBudget(lines: 1, per: .seconds(10))
    private var last: Node.Status?
    private var vote: MemberID?
    private var sign: Sign?
    private var heard = false
    private var heardAt: MonotonicTime
    /// True when the last connection with the leader was lost, and nothing was received from it since.
    private var isCutOff = false
    private var transferBegan: MonotonicTime?

    struct Pace {
        var heartbeatInterval: Duration
        var electionTimeout: Duration
    }

    init(
        localID: MemberID, pace: Pace, logger: Logger, lateHeartbeats: Counter, now: MonotonicTime
    ) {
        self.localID = localID
        self.pace = pace
        self.logger = logger
        self.lateHeartbeats = lateHeartbeats
        heardAt = now
    }

    private var id: String { localID.hex }

    // Events of this member.

    /// Has to be called before a message of another member is processed.
    mutating func received(_ message: Message) {
        if message.from == last?.leader { heard = true }
        switch message.payload {
        case .timeoutNow: sign = .offered(by: message.from)
        case .vote(_, let isTransfer): sign = .campaign(of: message.from, isTransfer: isTransfer)
        case .voteResponse(let isGranted): report(answer: "MsgVoteResp", isGranted, message)
        case .preVoteResponse(let isGranted): report(answer: "MsgPreVoteResp", isGranted, message)
        default: break
        }
    }

    private func report(answer: String, _ isGranted: Bool, _ message: Message) {
        guard let last, last.role == .candidate || last.role == .preCandidate else { return }
        let what = isGranted ? answer : answer + " rejection"
        logger.info("\(id) received \(what) from \(message.from.hex) at term \(last.term.rawValue)")
    }

    mutating func tick(at now: MonotonicTime) {
        guard heard else { return }
        heardAt = now
        heard = false
        isCutOff = false
    }

    /// Has to be called when this member sends heartbeats as the leader. As in etcd they are late after more
    /// than two intervals.
    mutating func heartbeatsLeft(late: Duration, isDiskBusy: Bool, at now: MonotonicTime) {
        if late <= pace.heartbeatInterval { return }
        lateHeartbeats.add()
        guard let untold = lateLines.take(at: now.nanoseconds) else { return }
        let cause = isDiskBusy ? "leader is overloaded likely from slow disk" : "server is likely overloaded"
        logger.warning(
            "leader failed to send out heartbeat on time; took too long, \(cause)",
            metadata: [
                "heartbeat-interval": .stringConvertible(pace.heartbeatInterval),
                "expected-duration": .stringConvertible(pace.heartbeatInterval + pace.heartbeatInterval),
                "exceeded-duration": .stringConvertible(late - pace.heartbeatInterval),
                "untold-times": .stringConvertible(untold),
            ])
    }

    /// Has to be called when the last connection with the leader is lost.
    mutating func lostConnection(at now: MonotonicTime) {
        tick(at: now)
        isCutOff = true
    }

    /// Has to be called when a new term or vote is being written to the disk.
    mutating func saves(_ state: HardState) {
        if state.vote == vote { return }
        vote = state.vote
        guard let vote, vote != localID else { return }
        logger.info("\(id) cast MsgVote for \(vote.hex) at term \(state.term.rawValue)")
    }

    // Changes of the leadership.

    /// Whether this status differs from the last one in what is logged.
    func isNews(_ now: Node.Status) -> Bool {
        guard let last else { return true }
        // Optional numbers are compared inline; optionals of another module's type are not.
        return last.term != now.term || last.leader?.rawValue != now.leader?.rawValue || last.role != now.role
            || last.transferee?.rawValue != now.transferee?.rawValue
    }

    /// Logs the changes since the last status. `stall` describes what delays this member, if anything does.
    mutating func changed(to now: Node.Status, stall: String?, at time: MonotonicTime) {
        let before = last
        last = now
        guard let before else { return report(role: now, reason: nil) }
        let reason = before.leader == now.leader ? nil : reason(before, now, stall, time)
        if before.role != now.role || before.term != now.term { report(role: now, reason: reason) }
        reportTransfer(before, now, stall, time)
        reportLeader(before.leader, now, reason)
        if before.leader != now.leader {
            sign = nil
            isCutOff = false
            heardAt = time
        }
    }

    private func report(role now: Node.Status, reason: String?) {
        let term = now.term.rawValue
        let metadata: Logger.Metadata? = reason.map { ["reason": "\($0)"] }
        switch now.role {
        case .follower: logger.info("\(id) became follower at term \(term)", metadata: metadata)
        case .preCandidate:
            logger.info("\(id) is starting a new election at term \(term)", metadata: metadata)
            logger.info("\(id) became pre-candidate at term \(term)")
        case .candidate: logger.info("\(id) became candidate at term \(term)", metadata: metadata)
        case .leader: logger.info("\(id) became leader at term \(term)")
        }
    }

    private func reportLeader(_ before: MemberID?, _ now: Node.Status, _ reason: String?) {
        let term = now.term.rawValue
        let metadata: Logger.Metadata = ["reason": "\(reason ?? "unknown")"]
        switch (before, now.leader) {
        case (nil, let leader?):
            logger.info("raft.node: \(id) elected leader \(leader.hex) at term \(term)")
        case (let old?, nil):
            logger.warning("raft.node: \(id) lost leader \(old.hex) at term \(term)", metadata: metadata)
        case (let old?, let new?) where old != new:
            logger.warning(
                "raft.node: \(id) changed leader from \(old.hex) to \(new.hex) at term \(term)",
                metadata: metadata)
        default: break
        }
    }

    private mutating func reportTransfer(
        _ before: Node.Status, _ now: Node.Status, _ stall: String?, _ time: MonotonicTime
    ) {
        if before.transferee == now.transferee { return }
        if let old = before.transferee {
            let hasMoved = now.role != .leader
            let metadata: Logger.Metadata = [
                "local-member-id": "\(id)", "transferee-member-id": "\(old.hex)",
                "took": .stringConvertible(time - (transferBegan ?? time)),
            ]
            if hasMoved {
                logger.info("leadership transfer finished", metadata: metadata)
            } else {
                logger.warning("leadership transfer was not taken up", metadata: metadata)
            }
        }
        guard let next = now.transferee else { return }
        transferBegan = time
        logger.info(
            "leadership transfer starting",
            metadata: [
                "local-member-id": "\(id)", "current-leader-member-id": "\(id)",
                "transferee-member-id": "\(next.hex)", "reason": "\(stall ?? "it was asked for")",
            ])
    }

    private func reason(
        _ before: Node.Status, _ now: Node.Status, _ stall: String?, _ time: MonotonicTime
    ) -> String? {
        guard let old = before.leader else { return nil }
        if old == localID { return reasonOfStepping(before, now, stall) }
        switch sign {
        case .offered(let leader)?: return "\(leader.hex) handed the leadership over to this member"
        case .campaign(let member, true)?: return "\(old.hex) handed the leadership over to \(member.hex)"
        case .campaign(let member, false)? where now.role == .follower:
            return "\(member.hex) missed its heartbeat and campaigns"
        default: break
        }
        if now.role == .follower { return "another leader was heard of" }
        let missed = "heartbeat missed for \((time - heardAt).inTenths) s"
        return isCutOff ? "its connection broke, " + missed : missed
    }

    /// The reason for which this member no longer leads.
    private func reasonOfStepping(_ before: Node.Status, _ now: Node.Status, _ stall: String?) -> String {
        let cause = stall.map { ", " + $0 } ?? ""
        if let next = before.transferee, now.term > before.term {
            return "handed over to \(next.hex)" + cause
        }
        if let stall { return stall }
        if now.term > before.term { return "another member was voted for at term \(now.term.rawValue)" }
        return "no quorum was heard for \(pace.electionTimeout.inTenths) s"
    }
}

extension Duration {
    /// The duration in seconds with one decimal place.
    var inTenths: Double { (self / .milliseconds(100)).rounded() / 10 }
}
