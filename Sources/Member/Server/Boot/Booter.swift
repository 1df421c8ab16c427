import Backend
import DaemonConfiguration
import Journal
import Logging
import MVCC
import Raft
import Recovery
import Store
import TLS
import Transfer
import Wire

/// Runs the `DirectoryRecovery` for the daemon: with its flags, its threads, and the other members to ask.
struct Booter {
    var configuration: ServerConfiguration
    let directory: DataDirectory
    let logger: Logger
    /// The disk through which the log is written.
    let disk: any Disk
    /// The addresses of a host name, for the check of --initial-cluster.
    let resolve: (String) -> [String]
    /// The identity with which other members are called at https URLs.
    var security: TLSIdentity?
    /// How long a first start waits for a name that is not known. With zero it waits for no member either.
    var namePatience = NameWait.usualPatience

    /// --initial-cluster-state=auto needs a `listener`, which is closed when this returns.
    func boot(listener: StartListener? = nil) throws(BootError) -> Boot {
        defer { listener?.close() }
        try refuseBootstrapBesideEtcd()
        var recovery = recovery
        if configuration.cluster.forceNewCluster, !recovery.isForced {
            logger.warning("\(forceIsSpent.text)", metadata: ["advice": "\(forceIsSpent.advice)"])
        }
        recovery.makeRoomIfFull()
        try directory.prepare()
        if let listener {
            var start = try AutomaticStart(self, listener: listener)
            recovery = try start.run()
            recovery.isFounder = recovery.proof != nil
        }
        do throws(BootError) { return try recovery.run() } catch {
            guard case .lost(let loss, _) = error else { throw error }
            let isSpent = configuration.cluster.forceNewCluster && !recovery.isForced
            let note = isSpent ? ". \(forceIsSpent.text): \(forceIsSpent.advice)" : ""
            throw .lost(loss, advice: advice.text(try? recovery.survey()) + note)
        }
    }

    var forceIsSpent: (text: String, advice: String) {
        (
            "--force-new-cluster is ignored, because it has acted at an earlier start",
            "remove it from the settings. To force the member again: `rm \(directory.forceMark.shellWord)`"
        )
    }

    var advice: LossAdvice {
        LossAdvice(configuration: configuration, directory: directory) { probe($0, .plain) }
    }

    /// Blocks until each of the URLs has responded or failed to.
    func probe(
        _ urls: [String], _ question: PeerReport.Question, within time: Duration = PeerReport.timeout
    ) -> [String: PeerReport] {
        PeerReport.ask(urls, question, security: security, within: time + configuration.latencyAllowance * 2)
    }

    var recovery: DirectoryRecovery {
        var recovery = DirectoryRecovery(directory: directory, disk: disk, logger: logger) {
            () throws(BootError) in try newcomer()
        }
        recovery.logOptions = LogOptions(unsafeNoFsync: configuration.storage.unsafeNoFsync)
        recovery.logOptions.marksSyncs = configuration.mayHeal && !configuration.storage.unsafeNoFsync
        recovery.databaseOptions.isSynced = !configuration.storage.unsafeNoFsync
        if configuration.storage.isCompressing {
            recovery.logOptions.compressedSizeMin = LogOptions.usualCompressedSizeMin
            recovery.databaseOptions.compression = ValueCompression()
        }
        recovery.appliedMax = UInt64(configuration.consensus.snapshotCatchUpEntries)
        recovery.isFounder = configuration.cluster.initialState == .new
        recovery.intended = { members in
            let urls = Set(configuration.cluster.advertisePeerURLs.map(\.description))
            return members.first { $0.name == configuration.member.name && Set($0.peerURLs) == urls }?.id
        }
        recovery.limits = configuration.volumeLimits
        recovery.skipsOldSegments = true
        recovery.mayHeal = configuration.mayHeal
        recovery.consent = consentToHealing
        if configuration.cluster.forceNewCluster { recovery.force(peerURLs: NamedPeer(configuration).urls) }
        if recovery.isForced { recovery.consent = consentToForce }
        recovery.meanwhile = { read in
            let reading = BackgroundValue("outline", read)
            return { () throws(JournalError) in try reading.value() }
        }
        recovery.loadProgress = {
            let log = LoadingLog(logger, path: directory.database)
            return { log.note(done: $0, of: $1) }
        }
        return recovery
    }

    /// Throws when a new cluster would be founded beside the data of an etcd, because the two programs were
    /// installed with different data directories. Clients would find an empty store at the old address.
    func refuseBootstrapBesideEtcd() throws(BootError) {
        guard configuration.cluster.initialState != .existing,
            (try? DurableLog.exists(in: directory.wal)) == false
        else { return }
        for place in directory.usualPlacesOfEtcd {
            let other = DataDirectory(root: place, wal: "")
            let databases = [other.database, other.database + ".etcd"]
            guard databases.contains(where: { (try? StateSource.kind(of: $0)) == .bbolt }) else { continue }
            let member = other.member.shellWord
            throw .configuration(
                "no new cluster is bootstrapped in \(directory.root), because \(place) holds the data of an "
                    + "etcd. To serve that data, start with "
                    + "`--data-dir=\(place.shellWord)` (ETCD_DATA_DIR). "
                    + "If it is no longer wanted, move it away first: `mv -T \(member) \(member).old`")
        }
    }
}

extension ServerConfiguration {
    var mayHeal: Bool { diagnostics.isSelfHealing }
}

extension DataDirectory {
    /// The directories around this one in which packages of etcd keep their data: `/var/lib/etcd/default`
    /// (Debian), `/var/lib/etcd/default.etcd` (Red Hat) and `/var/lib/etcd` itself (kubeadm).
    fileprivate var usualPlacesOfEtcd: [String] {
        let own = absoluteRoot
        let names = own.split(separator: "/")
        let above = "/" + names.dropLast().joined(separator: "/")
        let homes = [own, above].filter { $0.hasSuffix("/etcd") }
        let places = homes.flatMap { [$0 + "/default", $0 + "/default.etcd", $0] }
        return (places + (names.last == "default.etcd" ? [above + "/default"] : [])).filter { $0 != own }
    }
}

extension ServerConfiguration {
    var volumeLimits: Volume.Limits {
        Volume.Limits(snapshotsMax: Int(consensus.snapshotsMax), walsMax: Int(consensus.walsMax))
    }
}
