import EtcdAPI
import Wire

/// What is wrong with one member.
extension Examination {
    /// Above these its disk and files are a member's weak point. The first two are etcd's own advice
    /// (tuning, "What does the etcd warning … mean").
    private static let syncSecondsMax = 0.016
    private static let commitSecondsMax = 0.032
    private static let filesMax = 0.8
    /// A short burst slows writes down for a smaller share of the last minute.
    private static let slowedShareMax = 0.25
    /// Fewer entries behind is the usual delay.
    private static let entriesBehindMax: UInt64 = 5000
    private static let daysLeftMin = 30.0
    /// A client with more watches has probably forgotten to cancel them.
    private static let watchesMax: Int64 = 50_000
    private static let archiveLagMax = 3.0
    /// For so long a gap in the archive is mentioned.
    private static let gapSecondsMax = 86400.0

    /// Why it serves no clients, if that is known.
    func absence(_ etcdctl: SuggestedCommand) -> Finding? {
        if isHealing {
            return .problem(
                name, "is healing from damage, and answers no clients until then", next: healingLog)
        }
        if hasStarted { return nil }
        return .problem(
            name, "was added to the cluster and has never started",
            next: supervisor.start(name) + "; or: "
                + etcdctl("member remove \(String(member.id, radix: 16))"))
    }

    /// The finding about a member that is silent.
    var silence: Finding {
        // Its port is open from the start, and clients wait there until the member has a leader.
        let hint = obstacle == .slow ? ". After a start, a member answers only once a majority runs" : ""
        return .problem(
            name,
            "does not answer\(member.name == endpoint ? "" : " at \(endpoint)"): \(failure ?? "no answer")"
                + hint,
            next: supervisor.status(of: name))
    }

    /// The weak points of a member that runs.
    func findings(leader: Examination?, _ etcdctl: SuggestedCommand) -> [Finding] {
        if isHealing || isSilent { return [] }
        var findings: [Finding] = []
        if case let behind = entriesBehind(leader), behind > Self.entriesBehindMax {
            findings.append(.warning(name, "is \(behind) entries behind the leader", next: journal))
        } else if member.isLearner, status != nil, leader != nil {
            findings.append(
                .warning(
                    name, "is a learner that has caught up, and has no vote",
                    next: etcdctl("member promote \(String(member.id, radix: 16))")))
        }
        findings += lostData(etcdctl) + memory(etcdctl)
        return findings + volume() + overload(etcdctl) + files() + certificates() + elections()
            + peerPort() + carelessClients(etcdctl) + archive() + damage()
    }

    private var journal: String { supervisor.log(of: name) }
    private var healingLog: String { supervisor.log(of: name, matching: "damage|heal") }

    private func damage() -> [Finding] {
        var texts: [String] = []
        if metrics.values("etcd_disk_scrub_damages_total", by: "files").contains(where: { $0.value > 0 }) {
            texts.append("has found damaged files since its start: check its disk")
        }
        if let count = metrics.value("etcd_disk_broken_copies"), count > 0 {
            texts.append("has healed from damage: check its disk, then delete wal.broken and db.broken")
        }
        if let count = metrics.value("etcd_disk_broken_snapshots"), count > 0 {
            texts.append("keeps a damaged snapshot: check its disk, then delete member/snap/*.snap.broken")
        }
        return texts.map { .warning(name, $0, next: healingLog) }
    }

    private func carelessClients(_ etcdctl: SuggestedCommand) -> [Finding] {
        var texts: [String] = []
        if let client = clients.max(by: { $0.perSecond.refusals < $1.perSecond.refusals }),
            client.perSecond.refusals > 0
        {
            texts.append("gets more requests than it can answer, and refuses those of \(client.text)")
        }
        if let client = clients.max(by: { $0.watches < $1.watches }), client.watches >= Self.watchesMax {
            texts.append("has \(client.watches) watches of \(client.text)")
        }
        return texts.map { .warning(name, $0, next: etcdctl("top", at: endpoint)) }
    }

    private func volume() -> [Finding] {
        var findings: [Finding] = []
        if metrics.value("etcd_disk_snapshot_failing") == 1 {
            let next = supervisor.log(of: name, matching: "snapshot")
            findings.append(.problem(name, "cannot write a snapshot", next: next))
        }
        if let missing = metrics.value("etcd_disk_volume_missing_bytes"), missing > 0 {
            let text =
                "has a volume that is \(goNumber((missing / 1e6).rounded(.up))) MB too small for its "
                + "database, its snapshots and the WAL. Enlarge it, or keep less data or history"
            findings.append(.warning(name, text, next: "df -h  # on the machine of \(name)"))
        }
        return findings
    }

    /// What takes too long on its disk, if anything does.
    var diskDelay: String? {
        let kinds = [
            ("etcd_disk_wal_fsync_duration_seconds", Self.syncSecondsMax, "syncing its log"),
            ("etcd_disk_backend_commit_duration_seconds", Self.commitSecondsMax, "writing its database"),
        ]
        let delays: [String] = kinds.compactMap { metric, limit, work in
            guard let slow = metrics.quantile(metric, 0.99), slow > limit else { return nil }
            let text = slow.isFinite ? "\(Int(slow * 1000)) ms" : "seconds"
            return "\(work) takes up to \(text); \(Int(limit * 1000)) ms are fine"
        }
        return delays.first
    }

    /// The bytes of the database file that hold data. The two sizes of etcd count values as uncompressed.
    private var storedBytesInUse: Double? {
        let total = metrics.value("etcd_mvcc_db_total_size_in_bytes") ?? 0
        let saved = total - (metrics.value("etcd_mvcc_db_file_size_in_bytes") ?? total)
        return metrics.value("etcd_mvcc_db_total_size_in_use_in_bytes").map { $0 - saved }
    }

    private func memory(_ etcdctl: SuggestedCommand) -> [Finding] {
        guard let size = storedBytesInUse,
            let room = metrics.value("etcd_disk_backend_memory_room_bytes"), room > 0, size > room,
            size < 1e18
        else { return [] }
        let text =
            "has a database of \(Int(size) >> 20) MiB and memory for about \(Int(room) >> 20) MiB of it, "
            + "so reads wait for the disk. Give it more memory, or keep less data or history"
        return [.warning(name, text, next: etcdctl("top", at: endpoint))]
    }

    private func overload(_ etcdctl: SuggestedCommand) -> [Finding] {
        guard let share = metrics.value("etcd_disk_writes_slowed_ratio"), share > Self.slowedShareMax else {
            return []
        }
        let text =
            "gets more writes than its disk and processors can sustain, and has slowed them down for "
            + "\(Int(min(share, 1) * 100)) % of the last minute"
        return [.warning(name, text, next: etcdctl("top", at: endpoint))]
    }

    private func files() -> [Finding] {
        guard let open = metrics.value("process_open_fds"), let limit = metrics.value("process_max_fds"),
            limit > 0, open > limit * Self.filesMax
        else { return [] }
        return [
            .warning(
                name, "has \(Int(open)) of at most \(Int(limit)) files and connections open",
                next: supervisor.raiseFileLimit(of: name))
        ]
    }

    private func certificates() -> [Finding] {
        metrics.values("etcd_server_certificate_expiry_days", by: "file").compactMap { file, days in
            if days > Self.daysLeftMin { return nil }
            let next =
                "openssl x509 -noout -enddate -in \(file.shellWord)  # on the machine of \(name)"
            if days <= 0 { return .problem(name, "uses a certificate that has expired: \(file)", next: next) }
            return .warning(name, "uses a certificate that expires in \(Int(days)) days: \(file)", next: next)
        }
    }

    private func peerPort() -> [Finding] {
        metrics.values("etcd_server_peer_port_open", by: "reason").map {
            .warning(
                name, "lets an application act as a member, with all rights: \($0.label)",
                next: "etcd --check  # on the machine of \(name); see docs/SECURITY.md#the-peer-port")
        }
    }

    private func archive() -> [Finding] {
        guard let lag = metrics.value("etcd_archive_lag_seconds") else { return [] }
        let next = supervisor.log(of: name, matching: "archive")
        var findings: [Finding] = []
        if metrics.value("etcd_archive_failing") == 1 {
            findings.append(.problem(name, "cannot write its archive", next: next))
        } else if lag >= Self.archiveLagMax {
            let text = "has an archive that is \(goNumber(lag.rounded())) seconds behind"
            findings.append(.problem(name, text, next: next))
        } else if metrics.value("etcd_archive_has_base") == 0 {
            findings.append(
                .warning(
                    name, "is writing a base of its archive; new writes cannot be restored yet", next: next))
        }
        if let ratio = metrics.value("etcd_archive_backlog_ratio"), ratio > 0.5 {
            let text =
                "will have a gap in its archive unless that catches up: its backlog takes "
                + "\(goNumber((ratio * 100).rounded()))% of the space that the WAL may keep for it"
            findings.append(.warning(name, text, next: next))
        }
        if let gap = metrics.value("etcd_archive_last_gap_timestamp_seconds"),
            ContinuousClock.wallSeconds - gap < Self.gapSecondsMax
        {
            findings.append(.warning(name, "has had a gap in its archive within the last day", next: next))
        }
        return findings + archiveCopy()
    }

    private func elections() -> [Finding] {
        guard let changes = metrics.value("etcd_server_leader_changes_seen_total"), changes > 5,
            let start = metrics.value("process_start_time_seconds")
        else { return [] }
        let hours = max(1, (ContinuousClock.wallSeconds - start) / 3600)
        if changes / hours < 3 { return [] }
        return [
            .warning(
                name, "has seen \(Int(changes)) changes of the leader in \(Int(hours.rounded(.up))) hours",
                next:
                    "ping -c 20 HOST  # between the members; see --heartbeat-interval and --election-timeout")
        ]
    }
}
