import EtcdAPI
import Wire

/// Whether the cluster works, and what it can lose.
extension ClusterExamination {
    private var voters: [Examination] { members.filter(\.isVoter) }
    private var needed: Int { voters.count / 2 + 1 }
    /// The voters that are not known to be out of service.
    private var available: Int { voters.count { !$0.isSilent && !$0.isHealing && $0.hasStarted } }
    var silent: [Examination] { members.filter(\.isSilent) }

    /// Without a majority every member has something to complain of. That is one finding, with its cause.
    func availability() -> [Finding] {
        let absent = members.compactMap { each in
            transfer(to: each) ?? misaddressed(each)
                ?? each.absence(etcdctl).map { explained($0, about: each) }
        }
        if let outage = stalemate() ?? lostMajority() { return [outage] + absent }
        let unheard = silent.filter { transfer(to: $0) == nil }.map { explained($0.silence, about: $0) }
        let missing = unheard + absent + disconnected()
        if let outage = standstill() { return [outage] + missing }
        return margin(missing) + members.compactMap(ailment) + unprotected()
    }

    /// No start helps a member that was added with `http://` to a cluster that speaks TLS.
    private func misaddressed(_ added: Examination) -> Finding? {
        let others = members.filter(\.hasStarted).flatMap(\.member.peerUrls)
        guard !added.hasStarted, !others.isEmpty, others.allSatisfy({ $0.hasPrefix("https://") }),
            added.member.peerUrls.allSatisfy({ $0.hasPrefix("http://") })
        else { return nil }
        let urls = added.member.peerUrls.map { "https" + $0.dropFirst(4) }.joined(separator: ",")
        return .problem(
            added.name,
            "was added with a peer URL without TLS, which the other members have, and has never started",
            next: etcdctl("member update \(String(added.member.id, radix: 16)) --peer-urls=\(urls.shellWord)")
                + "  # then start it")
    }

    /// With three voters, a damaged member heals from the others.
    private func unprotected() -> [Finding] {
        guard voters.count < 3 else { return [] }
        return voters.filter { $0.metrics.value("etcd_disk_snapshot_missing") == 1 }.map {
            .warning(
                $0.name,
                "could not rebuild a damaged database now: it leaves snapshots out under a heavy load, or "
                    + "without room for them",
                next: "set --archive-dir or --max-wals=0, or enlarge the volume (docs/operating/sizing.md)")
        }
    }

    private func lostMajority() -> Finding? {
        if isServing { return nil }
        let lastResort = "; if they are lost for good, see docs/operating/members.md"
        guard roster == .members else {
            guard let page = bestConnected, page.hasLeader == false || readFailure != nil else { return nil }
            let (reached, all) = (page.connectedPeers.count + 1, page.knownPeers.count + 1)
            if reached > all / 2 { return nil }
            return .problem(
                nil, "has no majority as seen from the member that answers: it reaches \(reached) of \(all)",
                next: supervisor.start("each of the others") + lastResort)
        }
        guard available < needed else { return nil }
        let count = "\(available) of \(voters.count) members answer"
        let empty = silent.filter { $0.isVoter && awaited(by: $0) != nil }
        let causes = silent.map {
            "; \($0.name): " + (awaited(by: $0) == nil ? $0.failure ?? "" : "runs without its data")
        }.joined()
        if voters.count - empty.count < needed {
            return .problem(
                nil, "has no majority that has its data: \(count)\(causes)",
                next: supervisor.status(of: names(empty)) + "; put their disks back" + lastResort)
        }
        // A member that is slow may be frozen for good, so waiting is advised only if no start would help.
        let absent = voters.filter { $0.status == nil }
        let down = absent.filter { $0.isSilent ? $0.obstacle != .slow : !$0.hasStarted }
        let startHelps = available + down.count >= needed
        if !startHelps,
            available + silent.count(where: { $0.isVoter && $0.obstacle == .slow }) - empty.count >= needed
        {
            return .problem(
                nil, "has no majority that answers in time, and may be overloaded: \(count)\(causes)",
                next: etcdctl("doctor --command-timeout=60s"))
        }
        return .problem(
            nil, "has no majority: \(count), \(needed) must\(causes)",
            next: supervisor.start(names(startHelps ? down : absent)) + lastResort)
    }

    /// Enough members may be running, and yet the cluster does not serve.
    private func standstill() -> Finding? {
        let next = etcdctl("endpoint status --cluster -w table")
        if let readFailure { return .problem(nil, "answers no reads: \(readFailure)", next: next) }
        let heard = members.filter { $0.hasLeader != nil }
        guard !heard.isEmpty, heard.allSatisfy({ $0.hasLeader == false }) else { return nil }
        // `--cluster` needs the list of members.
        let look = roster == .members ? next : supervisor.status(of: "each member")
        return .problem(nil, "knows of no leader at \(names(heard))", next: look)
    }

    /// The metrics of the member that sees most of the cluster.
    private var bestConnected: Metrics? {
        pages.filter { $0.hasLeader != nil }.max { $0.connectedPeers.count < $1.connectedPeers.count }
    }

    /// Without the list of members, only the metrics tell of those that are down and were not named.
    private func disconnected() -> [Finding] {
        guard roster != .members, let page = bestConnected else { return [] }
        let lost = page.knownPeers.subtracting(pages.flatMap(\.connectedPeers))
        guard lost.count > silent.count else { return [] }
        let ids = "member " + lost.sorted().map { String($0, radix: 16) }.joined(separator: ", ")
        return [.problem(nil, "has no connection to \(ids)", next: supervisor.status(of: ids))]
    }

    /// Adds to the findings about missing members whether the next failure would stop the cluster.
    private func margin(_ missing: [Finding]) -> [Finding] {
        guard roster == .members, available == needed else { return missing }
        let text = "cannot lose another member: \(available) of \(voters.count) answer, and \(needed) must"
        if available < voters.count, let last = missing.last {
            return missing.dropLast() + [
                .problem(last.member, "\(last.text). The cluster \(text)", next: last.next)
            ]
        }
        let alone = "has one member: without it nothing works, and its disk holds the only copy"
        let next = etcdctl("member add NAME --peer-urls=URL --learner")
        return missing + [.warning(nil, voters.count == 1 ? alone : text, next: next)]
    }

    /// What keeps a running member from serving while the cluster works.
    private func ailment(of member: Examination) -> Finding? {
        let log = member.supervisor.log(of: member.name)
        // These answer, but count for no majority.
        let idle = voters.filter { $0.isDiskStalled || $0.isCutOff || $0.hasLeader == false }
        let isLastSpare =
            roster == .members && idle.contains { $0.member.id == member.member.id }
            && available - idle.count <= needed
        let margin = isLastSpare ? ". The cluster cannot lose another member" : ""
        if member.isCutOff, let other = leader ?? members.first(where: { $0.member.id != member.member.id }) {
            let url = (other.member.peerUrls.first ?? "PEER_URL") + "/version"
            return .problem(
                member.name, "is cut off from the other members, so it knows of no leader\(margin)",
                next: "curl --max-time 5 \(url.shellWord)  # on the machine of \(member.name); open the peer "
                    + "port in both directions, in its firewall and in the network")
        }
        if member.hasLeader == false {
            return .problem(member.name, "knows of no leader\(margin)", next: log)
        }
        // Every member is unhealthy during an alarm, and a proxy while authentication is on.
        guard case .unwell(let reason) = member.health, !member.isHealing, roster != .proxies,
            !isRaised(.nospace), !isRaised(.corrupt)
        else { return nil }
        return .problem(member.name, "says that it is not healthy: \(reason)\(margin)", next: log)
    }
}
