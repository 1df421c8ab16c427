import DaemonConfiguration
import Journal
import Logging
import Net
import Raft
import Recovery
import Store
import TLS

/// Finds out whether a member would start and be reached with a configuration (`etcd --check`).
///
/// It writes no file, takes no lock and binds none of the member's ports, so the etcd that is to be replaced
/// may still be serving.
struct StartCheck {
    let configuration: ServerConfiguration
    let directory: DataDirectory

    var flags = CheckPoint("flags")
    var addresses = CheckPoint("addresses")
    var certificates = CheckPoint("certificates")
    var data = CheckPoint("data directory")
    var space = CheckPoint("disk space")
    var peers = CheckPoint("peers")
    var releases = CheckPoint("releases")

    /// Who is in the cluster, as far as that can be found out.
    struct Cluster {
        /// The peer URLs by which the others call this member.
        var ownURLs: [ListenURL]
        var others: [ClusterMember] = []
        /// Nil if it is not known, or if the cluster does not know it yet.
        var localID: MemberID?
        /// True when a start founds the cluster, so that the others need not be running yet.
        var isNew = false
    }

    private static let silence = Logger(label: "check") { _ in SwiftLogNoOpLogHandler() }

    init(_ configuration: ServerConfiguration) {
        self.configuration = configuration
        directory = DataDirectory(
            root: configuration.member.dataDirectory, wal: configuration.member.walDirectory)
    }

    /// Checks all points. Returns the text for the operator, and whether all are fine.
    static func report(
        _ configuration: Result<ServerConfiguration, ConfigurationFailure>, _ notices: [ConfigurationNotice],
        sources: CheckPoint?
    ) -> (text: String, isFine: Bool) {
        var flags = sources ?? CheckPoint("flags")
        for notice in notices where notice.level == .warning {
            let fields = notice.fields.map { "\($0.name): \($0.value)" }.joined(separator: ", ")
            flags.add(.warning, notice.message + (fields.isEmpty ? "" : " (\(fields))"))
        }
        switch configuration {
        case .failure(let failure):
            // The usage follows the first line of some messages.
            flags.add(.problem, String(failure.message.prefix { $0 != "\n" }))
            return (flags.text + "Nothing else can be checked until the flags are right.\n", false)
        case .success(let configuration):
            var check = StartCheck(configuration)
            check.flags = flags
            check.checkEverything()
            let isFine = check.points.allSatisfy(\.isFine)
            let verdict =
                isFine ? "The member can be started." : "Solve the problems before the member is started."
            return (check.points.map(\.text).joined() + verdict + "\n", isFine)
        }
    }

    private var points: [CheckPoint] { [flags, addresses, certificates, data, space, peers, releases] }

    private mutating func checkEverything() {
        enterService()
        checkOwners()
        checkFileSystem()
        checkFiles()
        checkListeners()
        let security = loadCertificates()
        let identity = security?.calling?.identity
        let survey = surveyDirectory(identity)
        checkSpace(for: survey)
        let cluster = findCluster(survey, identity)
        checkNames(cluster)
        if let survey, case .etcd = survey.content {
            do throws(BootError) { try refuseMisplaced(survey, identity) } catch {
                peers.add(.problem, "\(error)")
            }
        }
        var isAccepted = false
        if security == nil {
            peers.add(.problem, "they cannot be asked until the certificates can be read")
            releases.add(.problem, "they are not known until the peers can be asked")
        } else {
            isAccepted = checkPeers(cluster, survey, identity)
            if let survey { checkReports(survey, identity) }
        }
        if let security { _ = checkCertificates(security, cluster, areAccepted: isAccepted) }
    }

    /// Makes the checks if the start is going to convert the database of an etcd. It
    /// throws only when the member could not serve, or would part from the others; other findings are logged.
    static func beforeTakeover(
        _ configuration: ServerConfiguration, _ security: MemberSecurity, _ logger: Logger
    ) throws(BootError) {
        var check = StartCheck(configuration)
        guard check.booter().recovery.findsEtcd else { return }
        check.checkFiles()
        if let problem = check.flags.findings.first(where: { $0.weight == .problem }) {
            throw .configuration(problem.text)
        }
        let survey = try check.booter().recovery.survey()
        guard case .etcd = survey.content else { return }
        try check.refuseMisplaced(survey, security.calling?.identity)
        var cluster = check.storedCluster(survey)
        if configuration.cluster.forceNewCluster { cluster.others = [] }
        // A machine with data from before a restore need not know this member.
        if survey.isFreshRestore { cluster.localID = nil }
        if !cluster.others.isEmpty { check.checkNames(cluster) }
        let obstacle = check.checkCertificates(security, cluster, areAccepted: false)
        // A member that nobody can call still takes part if it can call the others.
        if let obstacle, cluster.others.contains(where: { !$0.isLearner }),
            !check.anyAnswers(cluster.others, security.calling?.identity)
        {
            throw .configuration(
                "the database of etcd is not taken over, and is left as it was, because the other members "
                    + "could not reach this one: \(obstacle). `etcd --check` tells more")
        }
        try check.checkPeersOfTakeover(cluster, survey, security.calling?.identity)
        for point in check.points {
            for finding in point.findings where finding.weight != .fact {
                logger.warning(
                    "found before the takeover",
                    metadata: ["point": "\(point.name)", "finding": "\(finding.text)"])
            }
        }
    }

    /// What a start would use. It does not wait for names to appear.
    func booter(_ identity: TLSIdentity? = nil) -> Booter {
        Booter(
            configuration: configuration, directory: directory, logger: Self.silence, disk: SystemDisk(),
            resolve: HostNames.resolve, security: identity, namePatience: .zero)
    }

    private mutating func loadCertificates() -> MemberSecurity? {
        do throws(BootError) {
            return try MemberSecurity(configuration, Self.silence, selfSigned: .leaveOut)
        } catch {
            certificates.add(.problem, "\(error)")
            return nil
        }
    }
}
