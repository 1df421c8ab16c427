import DaemonConfiguration
import Net
import Peers
import Raft
import Replication
import RunningMember
import Services
import Store

/// Shortens the wait for an election when waiting longer would not help. It skips all but two ticks of the
/// election timeout, so that a leader that is alive is still heard first.
///
/// 1. Once after the start of a member whose peers are running (--initial-election-tick-advance), as soon as
/// two of them are heard.
///
/// 2. Beyond etcd, when the last connection with the leader closes, which happens at once when its process
/// dies. If only the connection was lost, the next heartbeat of the leader ends the shortened wait. If that
/// is late, the other members still hear the leader and refuse the pre-vote.
struct EarlyElection {
    private let status: MemberStatus
    private let switchboard: Switchboard
    private let links: PeerLinks
    /// The number of ticks that can be skipped; 0 if the timeout is short.
    private let ticks: Int
    /// The end of the start phase. Nil after it, and when the option is off.
    private var startEnds: MonotonicTime?
    /// The leader while it is heard.
    private var heard: MemberID?

    private static let startTime: Duration = .seconds(5)
    private static let heardMin = 2
    private static let ticksLeft = 2

    init(
        _ consensus: ServerConfiguration.Consensus, status: MemberStatus, switchboard: Switchboard,
        links: PeerLinks, now: MonotonicTime
    ) {
        self.status = status
        self.switchboard = switchboard
        self.links = links
        ticks = Int(consensus.electionTicks) - Self.ticksLeft
        startEnds = consensus.initialElectionTickAdvance ? now + Self.startTime : nil
    }

    /// Has to be called at the end of every pass and at every tick.
    mutating func look(at now: MonotonicTime) {
        if let ends = startEnds {
            if now >= ends { startEnds = nil }
            if links.activeMembers.count >= Self.heardMin {
                startEnds = nil
                hasten()
            }
        }
        let leader = status.standing.leader
        if let heard, heard == leader, links.activeSince(heard) == nil { hasten() }
        heard = leader.flatMap { links.activeSince($0) == nil ? nil : $0 }
    }

    private func hasten() {
        guard ticks > 0 else { return }
        switchboard.deliver(.event(.advanceElection(by: UInt64(ticks))), to: switchboard.replica)
    }
}
