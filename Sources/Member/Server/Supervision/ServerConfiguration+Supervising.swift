import DaemonConfiguration
import Journal
import MemberCore

extension Supervisor.Settings {
    init(_ configuration: ServerConfiguration, isHealing: Bool, hasKeptState: Bool) {
        let (features, diagnostics) = (configuration.features, configuration.diagnostics)
        self.init(
            name: configuration.member.name, electionTimeout: configuration.consensus.electionTimeout,
            seed: .random(in: .min ... .max))
        clientURLs = configuration.cluster.advertiseClientURLs.map(\.description)
        hasPeerPortOnNetwork = configuration.listeners.peerURLs.contains { !$0.isLocal }
        keepUpTime += configuration.latencyAllowance
        compaction =
            switch configuration.compaction.automatic {
            case .off: .off
            case .periodic(let period): .periodic(period)
            case .revision(let count): .revision(count)
            }
        stopTimeout = configuration.cluster.shutdownQuorumTimeout
        leaderPriority = configuration.cluster.leaderPriority
        reclaimsSpace = configuration.storage.reclaimsSpace
        enablesAuthentication = !configuration.security.rootPasswordFile.isEmpty
        comparesAtStart = features.isEnabled(.initialCorruptCheck)
        comparisonInterval = diagnostics.corruptCheckTime
        if features.isEnabled(.compactHashCheck) {
            compactionComparisonInterval = diagnostics.compactHashCheckTime
        }
        (self.isHealing, self.hasKeptState) = (isHealing, hasKeptState)
        waitsForPromotion = isHealing && configuration.cluster.initialState == .auto
    }
}

extension NamedPeer {
    /// This member as its flags describe it.
    init(_ configuration: ServerConfiguration) {
        self.init(
            name: configuration.member.name, urls: configuration.cluster.advertisePeerURLs.map(\.description))
    }
}

extension MemberList {
    /// The initial cluster, into which --members-file has been read if there is one.
    init(_ configuration: ServerConfiguration) {
        let listed = try? InitialCluster.parse(configuration.cluster.initialCluster)
        self = listed.map(MemberList.init(file:)) ?? MemberList(peers: [], checksum: nil)
        if configuration.cluster.membersFile.isEmpty { checksum = nil }
    }

    init(file: InitialCluster) {
        let bytes = Array(file.text.utf8)
        // The span does not outlive the bytes.
        let checksum = unsafe crc32c(0, bytes.span.bytes)
        self.init(
            peers: file.members.map { NamedPeer(name: $0.name, urls: $0.peerURLs.map(\.description)) },
            checksum: String(checksum, radix: 16))
    }
}
