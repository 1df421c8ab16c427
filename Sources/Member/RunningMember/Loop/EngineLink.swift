import Net
import Raft
import Recovery
import Replication
import Scheduling
import Services
import Store
import Synchronization

/// Connects the services with the other threads (`Engine`). All event loops share it.
///
/// The proposals of one pass of an event loop are collected and sent at its end as one batch. So each pass
/// takes one lock and causes one wake-up, however many requests it has read.
package final class EngineLink: Engine {
    private struct Gathered {
        var proposals: [ProposedEntry] = []
        /// Reads that may be answered in this pass (`MemberStatus.allowsLocalReads`).
        var readableNow: [UInt64] = []
    }

    let guests: GuestTurns
    let switchboard: Switchboard
    let memberStatus: MemberStatus
    private let sizes: BackendSizes
    private let links = Mutex<PeerLinks?>(nil)
    private let passwordTimeout: Duration
    /// One for each loop number. Only that loop uses it, so that no thread ever waits for the lock.
    private let gathered: [Slot]

    private final class Slot: Sendable {
        let gathered = Mutex(Gathered())
    }

    /// `passwordTimeout` is the time for which a call waits until its password is hashed or checked.
    package init(
        switchboard: Switchboard, guests: GuestTurns, status: MemberStatus, sizes: BackendSizes,
        passwordTimeout: Duration
    ) {
        self.guests = guests
        self.switchboard = switchboard
        self.passwordTimeout = passwordTimeout
        memberStatus = status
        self.sizes = sizes
        gathered = (0..<RequestIDs.loopsMax).map { _ in Slot() }
    }

    package var status: EngineStatus { memberStatus.standing }
    package var decidesAlone: Bool { memberStatus.allowsLocalReads }
    package var lacksReadIndex: Bool { memberStatus.lacksReadIndex }
    package var backendSize: BackendSize { sizes.current }
    package var progress: [MemberID: LogIndex] { memberStatus.progress }

    package var activePeers: [MemberID: MonotonicTime] { links.withLock { $0 }?.activeMembers ?? [:] }

    package var peerPrograms: [MemberID: PeerProgram?] { links.withLock { $0 }?.programs ?? [:] }

    /// Sets the connections to the other members.
    package func connect(_ links: PeerLinks) { self.links.withLock { $0 = links } }

    package func propose(_ id: UInt64, _ data: [UInt8]) {
        gathered[RequestIDs.loop(of: id)].gathered.withLock {
            $0.proposals.append(ProposedEntry(tag: id, data: data))
        }
    }

    package func proposeWhileLeading(_ term: Term, _ id: UInt64, _ data: [UInt8]) {
        let proposal = ProposedEntry(tag: id, data: data)
        if let witness = switchboard.surroundings.witness { return witness.delay(proposal, of: term) }
        switchboard.deliver(.event(.proposeWhileLeading(term, [proposal])), to: switchboard.replica)
    }

    package func proposeConfigurationChange(_ id: UInt64, _ change: MembershipChange) {
        let event = Replica.Event.proposeConfigurationChange(tag: id, change.proposal(id: id))
        switchboard.deliver(.event(event), to: switchboard.replica)
    }

    package func readIndex(_ token: UInt64, of subject: ReadSubject) {
        if memberStatus.allowsLocalReads {
            gathered[RequestIDs.loop(of: token)].gathered.withLock { $0.readableNow.append(token) }
        } else {
            switchboard.deliver(.event(.readIndex(token: token, of: subject)), to: switchboard.replica)
        }
    }

    package func perform(_ id: UInt64, _ operation: MaintenanceOperation) {
        if !switchboard.maintenance.push(.perform(id: id, operation)) {
            switchboard.tell(waiterOf: id, .performed(id, .failed("etcdserver: too many requests")))
        }
    }

    package func askLeader(_ id: UInt64, _ request: LeaderQuery) {
        if !switchboard.peers.push(.askLeader(id: id, request)) {
            switchboard.tell(waiterOf: id, .leaderAnswered(id, .failed(.timedOut)))
        }
    }

    package func work(_ id: UInt64, _ work: SlowWork, in lane: Lane) {
        let queue = if case .job = work { switchboard.jobs } else { switchboard.passwords }
        // An event loop has only one job there at a time, which may wait for as long as its client does.
        let mayWait = queue === switchboard.jobs && RequestIDs.loop(of: id) != Switchboard.peersLoop
        let deadline =
            mayWait ? MonotonicTime(nanoseconds: .max) : switchboard.surroundings.now() + passwordTimeout
        if !queue.add(work, for: id, in: lane, deadline: deadline) {
            switchboard.tell(waiterOf: id, .worked(id, .refused("etcdserver: too many requests")))
        }
    }

    package func transferLeadership(to target: MemberID) {
        switchboard.deliver(.event(.transferLeadership(to: target)), to: switchboard.replica)
    }

    /// Lets Raft choose the next leader among these voters.
    package func handOver(among heirs: [MemberID]) {
        switchboard.deliver(.event(.handOver(.leaving, among: heirs)), to: switchboard.replica)
    }

    /// Sends the proposals of this pass, and returns the reads that may be answered in it.
    package func endOfPass(loop: Int) -> [UInt64] {
        let pass: Gathered? = gathered[loop].gathered.withLock { slot in
            if slot.proposals.isEmpty && slot.readableNow.isEmpty { return nil }
            var taken = Gathered()
            swap(&slot, &taken)
            return taken
        }
        guard let pass else { return [] }
        if let first = pass.proposals.first, !guests.give(.proposals(pass.proposals), as: .loop) {
            switchboard.tell(waiterOf: first.tag, .dropped(pass.proposals.map(\.tag), .tooManyRequests))
        }
        return pass.readableNow
    }
}
