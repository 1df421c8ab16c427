import EtcdAPI
import EtcdClient

/// Everything that is known about a cluster.
struct ClusterExamination: Sendable {
    /// What `members` stands for.
    enum Roster {
        /// The cluster's own list.
        case members
        /// The endpoints that were given, because none of them told the list.
        case endpoints
        /// The endpoints that were given. They are gRPC proxies, which list only themselves.
        case proxies
    }

    let etcdctl: SuggestedCommand
    var roster = Roster.members
    /// What runs the members that do not tell it themselves.
    var supervisor = ProcessSupervisor.systemd
    var members: [Examination] = []
    /// Empty if only one endpoint was given.
    var views: [EndpointView] = []
    /// Every page of metrics that was read. Behind a load balancer it may be that of any member.
    var pages: [Metrics] = []
    var alarms: [AlarmMember] = []
    /// Whether a read that needs a majority got an answer.
    var hasRead = false
    /// Whether that read needed neither a user nor a certificate. A try without them would be a denial in
    /// the audit log, or a failed handshake.
    var isOpenToAll = false
    /// Why such a read got none.
    var readFailure: String?
    /// The hash of the keys of each member at one revision, by the member's name.
    var hashes: [(name: String, hash: UInt32)] = []
    var hashRevision: Int64 = 0
    /// The size of all present keys, then the largest prefixes. It is asked for only when space is short.
    var prefixes: [PrefixRow] = []
    /// The questions about the whole cluster that got no answer.
    var failedQuestions: [(subject: String, error: EtcdError)] = []

    var answering: [Examination] { members.filter { $0.status != nil } }
    var leader: Examination? { answering.first { $0.status?.leader == $0.member.id } }
    /// Whether a majority was seen to work.
    var isServing: Bool { hasRead || readFailure == nil && members.contains { $0.health == .well } }

    /// Asks every member, all at a time.
    static func make(
        _ configuration: Configuration, _ etcdctl: SuggestedCommand, comparesData: Bool
    ) async throws(EtcdError) -> ClusterExamination {
        _ = try Client(configuration)
        var cluster = ClusterExamination(etcdctl: etcdctl)
        // The examination begins with the first list, so that a dead endpoint is not waited for twice.
        async let views = EndpointView.all(configuration)
        let list = await memberList(configuration)
        await cluster.examine(listed: list, configuration)
        cluster.views = await views
        if let newest = cluster.views.newestMembers, Set(newest) != Set(list) {
            await cluster.examine(listed: newest, configuration)
        }
        cluster.findSupervisors(configuration)
        await cluster.askMajority(configuration)
        cluster.excuseWorkingMembers()
        await cluster.weighKeys(configuration)
        if comparesData { await cluster.compareHashes(configuration) }
        return cluster
    }

    private mutating func examine(listed list: [EtcdAPI.Member], _ configuration: Configuration) async {
        pages = []
        if list.allSatisfy({ $0.id == 0 }) {
            roster = list.isEmpty ? .endpoints : .proxies
            members = await examine(configuration.endpoints.map(Examination.init), configuration)
        } else {
            roster = .members
            let listed = list.map { Examination(member: $0, endpoint: $0.clientUrls.first ?? "") }
            members = await examine(listed, configuration)
            await tryOtherAddresses(configuration)
        }
    }

    /// The surroundings of this program say something only about members on the same machine.
    private mutating func findSupervisors(_ configuration: Configuration) {
        let hosts = configuration.endpoints.compactMap { try? Endpoint($0).host }
        let areLocal = hosts.allSatisfy(Self.isLocal)
        supervisor = pages.lazy.compactMap(\.supervisor).first ?? (areLocal ? .local : .systemd)
        for place in members.indices {
            members[place].supervisor = members[place].metrics.supervisor ?? supervisor
        }
    }

    /// Returns the list of the first endpoint that tells it. Each member knows it, also without a majority.
    private static func memberList(_ configuration: Configuration) async -> [EtcdAPI.Member] {
        await withTaskGroup(of: MemberListResponse?.self) { group in
            for endpoint in configuration.endpoints {
                group.addTask {
                    try? await Client(configuration.at([endpoint])).ask(.memberList, MemberListRequest())
                }
            }
            for await case let list? in group {
                group.cancelAll()
                return list.members
            }
            return []
        }
    }

    private mutating func examine(_ all: [Examination], _ configuration: Configuration) async -> [Examination]
    {
        let examined = await withTaskGroup(of: (Int, Examination).self) { group in
            for (place, each) in all.enumerated() {
                group.addTask { (place, await each.asked(configuration)) }
            }
            var examined = all
            for await (place, each) in group { examined[place] = each }
            return examined
        }
        pages += examined.map(\.metrics)
        return examined.map(\.withoutPagesOfOthers)
    }

    /// Looks for the members that did not answer at the endpoints that were given, and at their further URLs.
    /// Behind a forwarded port, the URL that a member advertises leads nowhere.
    private mutating func tryOtherAddresses(_ configuration: Configuration) async {
        let missing = members.filter { $0.obstacle != nil }
        if missing.isEmpty { return }
        func address(_ text: String) -> String? { (try? Endpoint(text)).map { "\($0.host) \($0.port)" } }
        let tried = Set(members.map { address($0.endpoint) })
        let others = (configuration.endpoints + missing.flatMap(\.member.clientUrls)).filter {
            !tried.contains(address($0))
        }
        for var found in await examine(others.map(Examination.init), configuration) {
            guard
                let place = members.firstIndex(where: { $0.status == nil && $0.member.id == found.member.id })
            else { continue }
            found.member = members[place].member
            members[place] = found
        }
    }

    /// Asks what needs a majority, unless it is plain that no answer would come.
    private mutating func askMajority(_ configuration: Configuration) async {
        guard let member = leader ?? answering.first(where: { $0.isVoter && $0.hasLeader == true }),
            let client = try? Client(configuration.at([member.endpoint]))
        else { return }
        do throws(EtcdError) {
            _ = try await client.get("health")
            hasRead = true
            let hasNoUser = configuration.credentials == nil && configuration.token == nil
            isOpenToAll =
                configuration.tls?.certificate == nil
                && (hasNoUser || member.metrics.value("etcd_debugging_auth_revision") == 1)
        } catch {
            // A refusal of the user says nothing about the cluster. The alarm CORRUPT has its own finding.
            if Obstacle(error).isSilence, error.code != .dataLoss { return readFailure = error.cause }
        }
        do throws(EtcdError) {
            alarms = (try await client.ask(.alarm, AlarmRequest()) as AlarmResponse).alarms
        } catch {
            failedQuestions.append(("its alarms", error))
        }
    }

    /// A member that this client cannot reach works all the same if another one is connected to it. Without
    /// metrics, that shows only in a majority which could not do without the silent members.
    private mutating func excuseWorkingMembers() {
        guard roster == .members else { return }
        let connected = Set(pages.flatMap(\.connectedPeers))
        let voters = members.filter(\.isVoter)
        let areNeeded = connected.isEmpty && isServing && voters.count { !$0.isSilent } <= voters.count / 2
        for (place, each) in members.enumerated() where each.isSilent {
            if areNeeded || each.obstacle == .unreachable && connected.contains(each.member.id) {
                members[place].obstacle = .noRoute
            }
        }
    }

    /// Compares the keys of the members at the newest revision that all have.
    private mutating func compareHashes(_ configuration: Configuration) async {
        // A learner refuses the call.
        let voters = answering.filter(\.isVoter)
        let revision = voters.compactMap { $0.status?.header.revision }.min() ?? 0
        if voters.count < 2 || revision < 1 { return }
        var request = HashKVRequest()
        request.revision = revision
        let asked = request
        let answers = await voters.map(\.endpoint).askEach(configuration) {
            client async throws(EtcdError) -> HashKVResponse in
            try await client.ask(.hashKV, asked)
        }
        var found: [(name: String, answer: HashKVResponse)] = []
        var failure: EtcdError?
        for (examination, answer) in zip(voters, answers) {
            switch answer.result {
            case .success(let hash): found.append((examination.name, hash))
            case .failure(let error): if !error.message.hasSuffix("has been compacted") { failure = error }
            }
        }
        if let failure { failedQuestions.append(("the hashes of its data", failure)) }
        // Members that have compacted up to different revisions hash different histories.
        guard found.count > 1, Set(found.map(\.answer.compactRevision)).count == 1 else { return }
        hashes = found.map { ($0.name, $0.answer.hash) }
        hashRevision = revision
    }
}
