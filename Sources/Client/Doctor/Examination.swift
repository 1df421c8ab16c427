import EtcdAPI
import EtcdClient
import Notation
import Wire

/// What one member says of itself.
struct Examination: Sendable {
    /// What the page `/health` says.
    enum Health: Equatable {
        case well
        case unwell(reason: String)
    }

    /// From the cluster's list; of an endpoint that is in no list, what it says.
    var member: EtcdAPI.Member
    /// Where it was asked; empty: the cluster knows no address for its clients.
    let endpoint: String
    var status: StatusResponse?
    /// Why there is no status, and the text of that error.
    var obstacle: Obstacle?
    var failure: String?
    var health: Health?
    var metrics = Metrics("")
    /// Empty for a member of etcd. A user who is not root gets a part of it.
    var usage = ClientsResponse()
    var supervisor = ProcessSupervisor.systemd
    /// How far its clock is before ours, in seconds; the page says whole ones.
    var clock: Double?

    /// How people call it. Anybody may have chosen the name, so it is quoted where a shell would act on it.
    var name: String { member.name.isEmpty ? String(member.id, radix: 16) : member.name.oneLine.shellWord }
    /// The busiest first.
    var clients: [ClientRow] { usage.clients }
    var damagedKeys: [DamagedKeyRow] { usage.damagedKeys }
    var isVoter: Bool { !member.isLearner }
    var isHealing: Bool { status == nil && metrics.isHealing }
    /// Such a member may serve its clients, but counts for no majority.
    var isDiskStalled: Bool { metrics.value("etcd_disk_wal_stalled") == 1 }
    var isCutOff: Bool { metrics.value(#"etcd_server_sends_clients_on{reason="cut_off"}"#) == 1 }
    var neverCompacts: Bool { metrics.settings["auto-compaction-retention"] == "off" }
    var hasStarted: Bool { status != nil || !endpoint.isEmpty && !member.name.isEmpty }
    /// Whether it gave no answer, and nothing but a fault of its own explains that.
    var isSilent: Bool { obstacle?.isSilence == true && !isHealing && hasStarted }
    /// Whether something kept this client from asking it, which is no fault of the member.
    var isUnasked: Bool { obstacle?.isSilence == false && !isHealing }
    var hasLeader: Bool? { status.map { $0.leader != 0 } ?? metrics.hasLeader }

    /// The bytes that count against the quota. etcd counts its file, and this server what is in use of it.
    var quotaUsed: Int64? { program == .etcd ? status?.dbSize : status?.dbSizeInUse }

    var quotaShare: Double? {
        guard let quotaUsed, let quota, quota > 0 else { return nil }
        return Double(quotaUsed) / quota
    }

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

extension Examination {
    /// Stands for whichever member answers at an endpoint.
    init(_ endpoint: String) {
        self.init(member: EtcdAPI.Member(), endpoint: endpoint)
        member.name = endpoint
    }

    /// Returns a copy with the member's answers.
    func asked(_ configuration: Configuration) async -> Examination {
        if endpoint.isEmpty { return self }
        let own = configuration.at([endpoint])
        // The pages need no login and no majority, and a member that is healing serves them too.
        async let metrics = try? await Client(own).page("/metrics")
        async let health = try? await Client(own).page("/health")
        let began = ContinuousClock.wallSeconds
        var result = self
        await result.askStatus(own)
        if result.obstacle == .noRoute { return result }
        if let page = await metrics, page.status == 200 { result.metrics = Metrics(page.text) }
        if let page = await health, let json = JSONValue(parsing: page.body), json["health"] != nil {
            result.health =
                page.status == 200 ? .well : .unwell(reason: json["reason"]?.text ?? "no reason given")
            // A page that was long under way does not tell the clock.
            if ContinuousClock.wallSeconds - began <= 1 {
                result.clock = page.date.flatMap(Dates.time(http:)).map { Double($0 / 1_000_000) - began }
            }
        }
        if result.obstacle == .slow, own.credentials != nil, result.hasLeader == false {
            result.obstacle = .loginWaits
        }
        return result
    }

    /// A load balancer may lead each connection to another member.
    var withoutPagesOfOthers: Examination {
        guard member.id != 0, let id = metrics.memberID, id != member.id else { return self }
        var copy = self
        (copy.metrics, copy.health, copy.clock) = (Metrics(""), nil, nil)
        return copy
    }

    private mutating func askStatus(_ configuration: Configuration) async {
        do throws(EtcdError) {
            let client = try Client(configuration)
            let answer: StatusResponse = try await client.ask(.status, StatusRequest())
            if member.id == 0 { (member.id, member.isLearner) = (answer.header.memberID, answer.isLearner) }
            guard member.id == answer.header.memberID else {
                return (obstacle, failure) = (.noRoute, "another member answers there")
            }
            status = answer
            var request = ClientsRequest()
            (request.withConnections, request.withLeases) = (true, true)
            usage = (try? await client.ask(.clients, request)) ?? usage
        } catch {
            (obstacle, failure) = (Obstacle(error), error.cause)
            if obstacle == .unreachable, !error.cause.hasPrefix("dial ") {
                obstacle = await .probing(endpoint, configuration)
            }
        }
    }
}
