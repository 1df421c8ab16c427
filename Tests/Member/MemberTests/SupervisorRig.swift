import Logging
import Raft

@testable import Recovery
@testable import RunningMember
@testable import Supervision
@testable import Store

/// The supervisor of member a, which leads a, b and c. Peers respond at once.
struct SupervisorRig {
    var supervisor: Supervisor
    var state: MemberState
    var now = MonotonicTime(nanoseconds: 0)
    /// Peers that are not named here run in the same cluster.
    var reports: [String: PeerReport] = [:]
    /// The response of a member, by its name. Nil if there is none.
    var respond: (String, Question.Subject) -> Question.Response? = { _, _ in nil }
    var failingRequests: [OwnRequest] = []
    var probeCount = 0
    private var isChanging = false

    init(version: ClusterVersion? = .newest, _ edit: (inout Supervisor.Settings) -> Void = { _ in }) {
        var settings = Supervisor.Settings(name: "a", electionTimeout: .seconds(1), seed: 77)
        edit(&settings)
        supervisor = Supervisor(
            settings, logger: Logger(label: "") { _ in SwiftLogNoOpLogHandler() }, at: now)
        let membership = Membership(localID: MemberID(1), clusterID: 7)
        if let version { _ = membership.setClusterVersion(version) }
        state = MemberState(membership, leader: MemberID(1))
        state.members = ["a", "b", "c"].enumerated().map { place, name in
            ClusterMember(id: MemberID(UInt64(place + 1)), peerURLs: ["url-" + name], name: name)
        }
        state.list = MemberList(peers: state.members.map(NamedPeer.init), checksum: nil)
        for peer in state.others {
            state.connected.insert(peer.id)
            state.programs[peer.id] = PeerProgram(isEtcd: false, version: .newest)
        }
    }

    static let publication = Supervisor.Action.request(
        .announcement(.attributes(MemberID(1), name: "a", clientURLs: [])))

    /// Lets time pass, and returns the actions but probes and questions. `each` comes before every tick.
    mutating func run(seconds: Int, each: (inout SupervisorRig) -> Void = { _ in }) -> [Supervisor.Action] {
        let end = now + .seconds(seconds)
        var actions: [Supervisor.Action] = []
        while now < end {
            now = now + supervisor.pause(at: now)
            each(&self)
            actions += handle(.tick)
        }
        return actions + (exchange(&isChanging, with: false) ? handle(.changed(refusal: nil)) : [])
    }

    /// Runs until the member serves.
    func started() -> SupervisorRig {
        var rig = self
        while !rig.handle(.tick).contains(.serve) {}
        return rig
    }

    mutating func handle(_ input: Supervisor.Input) -> [Supervisor.Action] {
        var actions: [Supervisor.Action] = []
        supervisor.handle(input, state, at: now, into: &actions)
        return actions.flatMap { perform($0) }
    }

    private mutating func perform(_ action: Supervisor.Action) -> [Supervisor.Action] {
        switch action {
        case .probe(let urls, _, _):
            probeCount += 1
            return handle(.reports(Dictionary(urls.map { ($0, reports[$0] ?? running()) }) { $1 }))
        case .ask(let question):
            return handle(.responded(question, respond(question.peer?.name ?? "a", question.subject)))
        case .request(let request):
            if case .announcement(.clusterVersion(let version)) = request {
                _ = state.membership.setClusterVersion(version)
            }
            return [action] + handle(.requested(succeeded: !failingRequests.contains(request)))
        case .change:
            isChanging = true
            return [action]
        case .save: return []
        default: return [action]
        }
    }

    func running(_ edit: (inout PeerReport.Running) -> Void = { _ in }) -> PeerReport {
        var report = PeerReport.Running(clusterID: 7, members: state.members)
        (report.history, report.version, report.hasRoom) = (state.history, .newest, true)
        edit(&report)
        return .running(report)
    }
}
