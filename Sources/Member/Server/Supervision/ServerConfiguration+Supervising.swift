import DaemonConfiguration
import Journal
import Recovery
import Store
import Supervision

extension Supervisor.Settings {
    init(_ configuration: ServerConfiguration) {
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
        waitsForPromotion = configuration.cluster.initialState == .auto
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

extension RootPassword {
    /// Nil without --root-password-file.
    init?(_ flags: ServerConfiguration.Security) throws(BootError) {
        let path = flags.rootPasswordFile
        if path.isEmpty { return nil }
        let refusal = { (text: String) in BootError.configuration("--root-password-file \(path): \(text)") }
        var content: String
        do throws(StartInputs.FileError) { content = try StartInputs.systemFile(path) } catch {
            throw refusal(text(of: error.number))
        }
        if content.last?.isNewline == true { content.removeLast() }
        guard let password = RootPassword(content, cost: Int(flags.bcryptCost)) else {
            throw refusal("a password must be 1 to \(Bcrypt.passwordSizeMax) bytes of text")
        }
        self = password
    }
}
