import Net
import Pacing
import Peers
import Raft
import Recovery
import Replication
import RunningMember
import Store
import Supervision
import Synchronization

/// Collects the messages of other members during a pass of the peers thread, and gives them to the replica as
/// one batch. It also has the timer of the `ReplicaAlarm`.
final class PeerMail: PeerHost {
    weak var supervisor: SupervisorDriver?
    private let switchboard: Switchboard
    private let guests: GuestTurns
    private let ending: Ending
    private let loop: EventLoop
    private var messages: [Message] = []
    private var alarm: (time: MonotonicTime, timer: Timer)?
    /// What the replica was told last of each member, while that is connected.
    private var etcdVersions: [MemberID: ClusterVersion?] = [:]

    init(loop: EventLoop, switchboard: Switchboard, guests: GuestTurns, ending: Ending) {
        self.guests = guests
        self.loop = loop
        self.switchboard = switchboard
        self.ending = ending
    }

    func met(_ id: MemberID, etcd version: ClusterVersion?) {
        if etcdVersions.updateValue(version, forKey: id) == .some(version) { return }
        switchboard.deliver(.met(id, etcd: version), to: switchboard.replica)
    }

    /// A leader with more memory sends more entries at once than this member can hold. Raft would drop them,
    /// but they must not pile up while its thread does not run.
    func received(_ message: Message) {
        if case .append(let append) = message.payload, !append.entries.isEmpty {
            let size = append.entries.reduce(0) { $0 + $1.size }
            let waiting = switchboard.arrivedEntryBytes.add(size, ordering: .relaxed).oldValue
            guard waiting <= MemoryBudget.own[.entries] else { return }
        }
        messages.append(message)
    }

    func received(snapshot message: Message, at path: String) {
        messages.append(message)
    }

    func receiving(snapshot index: LogIndex?, idle: Duration) {
        // Raft must have the message of a snapshot before it says that none is on its way.
        if !messages.isEmpty { switchboard.replica.push(.messages(exchange(&messages, with: []))) }
        let input = ReplicaInput.receiving(snapshot: index, idle: idle)
        guard index != nil else { return switchboard.deliver(input, to: switchboard.replica) }
        // This is repeated, so a replica that is far behind may miss it.
        switchboard.replica.push(input)
    }

    func connected(to members: Set<MemberID>) {
        etcdVersions = etcdVersions.filter { members.contains($0.key) }
        switchboard.deliver(.connected(members), to: switchboard.replica)
    }

    func unreachable(_ id: MemberID) {
        switchboard.deliver(.event(.unreachable(id)), to: switchboard.replica)
    }

    func snapshotSent(to id: MemberID, hasArrived: Bool) {
        switchboard.snapshotSent(to: id, hasArrived: hasArrived)
    }

    func removed(by id: MemberID) { ending.removed(saidBy: id, after: loop) }

    func called(byCluster id: UInt64, from urls: [String], as member: MemberID) {
        let call = Supervisor.Call(ofCluster: id, from: PeerReport.printable(urls: urls), to: member)
        supervisor?.handle(.called(call))
    }

    /// Sends the messages of this pass. If the replica is too far behind they are dropped, which Raft allows.
    func endOfPass() {
        if !messages.isEmpty {
            _ = guests.give(.messages(messages), as: .peers)
            messages.removeAll(keepingCapacity: true)
        }
        keepAlarm()
    }

    private func keepAlarm() {
        let time = guests.keepAlarm(at: loop.now)
        if time == alarm?.time { return }
        if let alarm { loop.cancel(alarm.timer) }
        // The timer only begins a pass.
        alarm = time.map { ($0, loop.schedule(at: $0) {}) }
    }
}
