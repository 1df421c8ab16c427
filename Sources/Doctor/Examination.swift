import EtcdAPI
import EtcdClient
import Glibc
import Wire

/// What one member says of itself.
struct Examination: Sendable {
    /// From the cluster's list; of an endpoint that is in no list, what it says.
    let member: EtcdAPI.Member
    /// Where it was asked; empty: the cluster knows no address for its clients.
    let endpoint: String
    var status: StatusResponse?
    /// Why it did not answer.
    var failure: String?
    /// Whether it took the connection and did not answer in time. It may only be overloaded then.
    var isSlow = false
    /// The page `/health`, where that does not say that all is well.
    var complaint: String?
    var metrics = Metrics("")
    /// The busiest first. Empty for a member of etcd, and for a user who is not root.
    var clients: [ClientRow] = []
    /// How far its clock is before ours, in seconds; the page says whole ones.
    var clock: Double?

    /// How people call it. Anybody may have chosen the name, so it is quoted where a shell would act on it.
    var name: String { member.name.isEmpty ? String(member.id, radix: 16) : member.name.oneLine.shellWord }
    var isVoter: Bool { !member.isLearner }
    var isHealing: Bool { status == nil && metrics.value("etcd_server_is_healing") == 1 }

    /// In bytes. Before 3.6 only the metrics tell it.
    var quota: Double? {
        if let told = status?.dbSizeQuota, told > 0 { return Double(told) }
        return metrics.value("etcd_server_quota_backend_bytes")
    }

    /// How many of the entries that the leader has committed it has not applied; 0 if that is not known.
    func entriesBehind(_ leader: Examination?) -> UInt64 {
        guard let ahead = leader?.status?.raftIndex, let applied = status?.raftAppliedIndex else { return 0 }
        return ahead - min(ahead, applied)
    }

    /// The client that costs most, if it keeps at least a quarter of a processor busy.
    var busiestClient: ClientRow? {
        clients.filter { $0.perSecond.seconds >= 0.25 }.max { $0.perSecond.seconds < $1.perSecond.seconds }
    }
}

/// Everything that is known about a cluster.
struct ClusterExamination: Sendable {
    let etcdctl: SuggestedCommand
    var members: [Examination] = []
    var alarms: [AlarmMember] = []
    /// Why a read that needs a majority got no answer; nil: it got one.
    var readFailure: String?
    /// The hash of the keys of each member at one revision, by the member's name.
    var hashes: [(name: String, hash: UInt32)] = []
    var hashRevision: Int64 = 0

    var answering: [Examination] { members.filter { $0.status != nil } }
    var leader: Examination? { answering.first { $0.status?.leader == $0.member.id } }

    /// Asks every member, all at a time.
    static func make(
        _ configuration: Configuration, _ etcdctl: SuggestedCommand, comparesData: Bool
    ) async throws(EtcdError) -> ClusterExamination {
        let client = try Client(configuration)
        var cluster = ClusterExamination(etcdctl: etcdctl)
        let known: [(EtcdAPI.Member, String)]
        do throws(EtcdError) {
            // Each member knows the list, also without a majority.
            let list: MemberListResponse = try await client.ask(.memberList, MemberListRequest())
            known = list.members.map { ($0, $0.clientUrls.first ?? "") }
        } catch {
            known = configuration.endpoints.map { endpoint in
                var member = EtcdAPI.Member()
                member.name = endpoint
                return (member, endpoint)
            }
        }
        cluster.members = await withTaskGroup(of: (Int, Examination).self) { group in
            for (place, (member, endpoint)) in known.enumerated() {
                group.addTask { (place, await examine(member, endpoint, configuration)) }
            }
            var examined: [(place: Int, Examination)] = []
            for await each in group { examined.append(each) }
            return examined.sorted { $0.place < $1.place }.map(\.1)
        }
        if cluster.answering.isEmpty { return cluster }
        do throws(EtcdError) { _ = try await client.get("health") } catch {
            if error.code != .permissionDenied { cluster.readFailure = "\(error)" }
        }
        if let response: AlarmResponse = try? await client.ask(.alarm, AlarmRequest()) {
            cluster.alarms = response.alarms
        }
        if comparesData { await cluster.compareHashes(configuration) }
        return cluster
    }

    private static func examine(
        _ member: EtcdAPI.Member, _ endpoint: String, _ configuration: Configuration
    ) async -> Examination {
        var examination = Examination(member: member, endpoint: endpoint)
        if endpoint.isEmpty { return examination }
        var single = configuration
        single.endpoints = [endpoint]
        let own = single
        // Beside the status, because a member that is healing refuses all calls and says why in its metrics.
        async let metrics = try? await Client(own).page("/metrics")
        do throws(EtcdError) {
            let client = try Client(own)
            examination.status = try await client.ask(.status, StatusRequest())
            if let usage: ClientsResponse = try? await client.ask(.clients, ClientsRequest()) {
                examination.clients = usage.clients
            }
            let asked = ContinuousClock.wallSeconds
            if let page = try? await client.page("/health") {
                if page.status != 200 { examination.complaint = page.text }
                examination.clock = page.date.flatMap(seconds).map { $0 - asked }
            }
        } catch {
            examination.failure = error.connectionFailure ?? "\(error)"
            examination.isSlow = error.code == .deadlineExceeded && error.connectionFailure == nil
        }
        if let page = await metrics, page.status == 200 { examination.metrics = Metrics(page.text) }
        if examination.isHealing { examination.isSlow = false }
        return examination
    }

    /// Compares the keys of the members at the newest revision that all have.
    private mutating func compareHashes(_ configuration: Configuration) async {
        let revision = answering.compactMap { $0.status?.header.revision }.min() ?? 0
        if answering.count < 2 || revision < 1 { return }
        var request = HashKVRequest()
        request.revision = revision
        let asked = request
        let answers = await answering.map(\.endpoint).askEach(configuration) {
            client async throws(EtcdError) -> HashKVResponse in
            try await client.ask(.hashKV, asked)
        }
        // Members that have compacted up to different revisions hash different histories.
        var found: [(name: String, answer: HashKVResponse)] = []
        for (examination, answer) in zip(answering, answers) {
            if case .success(let hash) = answer.result { found.append((examination.name, hash)) }
        }
        guard Set(found.map(\.answer.compactRevision)).count == 1 else { return }
        hashes = found.map { ($0.name, $0.answer.hash) }
        hashRevision = revision
    }

    private static let months = [
        "Jan", "Feb", "Mar", "Apr", "May", "Jun", "Jul", "Aug", "Sep", "Oct", "Nov", "Dec",
    ]

    /// `Sat, 19 Dec 2026 18:00:00 GMT` as seconds since 1970.
    private static func seconds(_ date: String) -> Double? {
        let words = date.split(separator: " ")
        guard words.count == 6, let month = months.firstIndex(of: String(words[2])) else { return nil }
        let numbers = ([words[1], words[3]] + words[4].split(separator: ":")).compactMap { Int32($0) }
        if numbers.count != 5 { return nil }
        var time = unsafe tm()
        unsafe (time.tm_year, time.tm_mon, time.tm_mday) = (numbers[1] &- 1900, Int32(month), numbers[0])
        unsafe (time.tm_hour, time.tm_min, time.tm_sec) = (numbers[2], numbers[3], numbers[4])
        return unsafe Double(timegm(&time))
    }
}
