import DaemonConfiguration
import EtcdAPI
import Glibc
import HTTP
import Journal
import Logging
import MVCC
import Net
import Pacing
import Peers
import Recovery
import RunningMember
import Services
import Store
import Supervision
import Synchronization
import Telemetry
import Wire

/// The program `etcd`: from the command line to the last signal.
package enum Daemon {
    /// Whether the cgroup has no room for the freed pages that the allocator keeps. They save processor time,
    /// but under load they take as much again as the buffers of a small `MemoryBudget`.
    package static var isShortOfMemory: Bool { ControlGroup.own.memoryBytes ?? .max < 512 << 20 }

    /// Runs the command the process was started with; does not return. `--version` names `commit`.
    package static func main(commit: String) -> Never {
        var inputs = StartInputs.process()
        inputs.commit = commit
        let sources = StartCheck.addServiceSettings(to: &inputs)
        switch StartCommand.parse(inputs) {
        case .print(let text):
            write(text, to: STDOUT_FILENO)
            exit(0)
        case .fail(let failure): fail(failure)
        case .check(let configuration, let notices):
            let report = StartCheck.report(configuration, notices, sources: sources)
            write(report.text, to: STDOUT_FILENO)
            exit(report.isFine ? 0 : 1)
        case .run(let configuration, let notices, let settings):
            run(configuration, [.release(commit: commit, settings: settings)] + notices)
        }
    }

    private static func fail(_ failure: ConfigurationFailure) -> Never {
        if let title = failure.logTitle, let daemonLog = try? DaemonLog(ServerConfiguration.Logs()) {
            log(failure.notices, to: daemonLog.logger)
            // The level is warn, as in etcd; the exit status tells that this is fatal.
            daemonLog.logger.warning("\(title)", metadata: ["error": "\(failure.message)"])
            daemonLog.flush()
        } else {
            write(Secrets.hidden(inURLsOf: failure.message) + "\n", to: STDERR_FILENO)
        }
        exit(failure.exitCode)
    }

    private static func run(_ configuration: ServerConfiguration, _ notices: [ConfigurationNotice]) -> Never {
        Signals.block()
        let daemonLog: DaemonLog
        do {
            daemonLog = try DaemonLog(configuration.logs)
        } catch {
            write("\(error)\n", to: STDERR_FILENO)
            exit(1)
        }
        let logger = daemonLog.logger
        log(notices, to: logger)
        do {
            let signals = try Signals { number in
                let name = Signals.name(number)
                logger.info("received signal; abandoning the start", metadata: ["signal": "\(name)"])
                daemonLog.flush()
            }
            let (member, healing) = try start(configuration, daemonLog, signals)
            let number = signals.wait()
            healing.forbidRestart()
            _ = ServiceNotifier.stopping(socket: environment("NOTIFY_SOCKET"))
            if !member.ending.isRemoved {
                let name = Signals.name(number)
                logger.info("received signal; shutting down", metadata: ["signal": "\(name)"])
            }
            if number == SIGTERM { member.waitForQuorum(signals) }
            member.stop()
            if member.ending.isRemoved { member.explainRemoval() }
            logger.info("closed etcd server", metadata: ["name": "\(configuration.member.name)"])
            daemonLog.flush()
            if member.ending.isRemoved { exit(member.ending.exitStatus) }
            signals.raiseAgain(number)
        } catch {
            daemonLog.fatal("\(error)")
        }
    }

    private static func start(_ configuration: ServerConfiguration, _ log: DaemonLog, _ signals: Signals)
        throws -> (Member, HealingThread)
    {
        let logger = log.logger
        MemoryBudget.own = MemoryBudget(limit: ControlGroup.own.memoryBytes)
        if configuration.storage.memoryLock { try MemoryLock.take() }
        let security = try MemberSecurity(configuration, logger)
        let rootPassword = try RootPassword(configuration.security)
        let sockets = try Sockets(configuration.listeners)
        let directory = DataDirectory(
            root: configuration.member.dataDirectory, wal: configuration.member.walDirectory)
        let registry = MetricsRegistry()
        let metrics = ServerMetrics(
            registry,
            methods: Method.allCases.map {
                GRPCMethod(service: $0.service.rawValue, name: $0.name, type: $0.kind.label)
            },
            extensive: configuration.web.extensiveMetrics)
        let pacer = Pacer.forDaemon()
        let booter = Booter(
            configuration: configuration, directory: directory, logger: logger,
            disk: MeasuringDisk(log: metrics.disk, over: SystemDisk(pacer: pacer), logger: logger),
            resolve: HostNames.resolve, security: security.calling?.identity)
        let notice = try StartNotice(socket: environment("NOTIFY_SOCKET"))
        defer { notice.end() }
        try StartCheck.beforeTakeover(configuration, security, logger)
        let isAutomatic = configuration.cluster.initialState == .auto
        let booted = try booter.boot(
            listener: isAutomatic ? StartListener(sockets, configuration, security, log: log) : nil)
        try DirectoryWatch.open(directory)
        signals.started()
        let healing = try HealingThread(
            directory: directory, identity: booted.metadata, mayRestart: configuration.mayHeal,
            fatal: log.fatal)
        try healing.watch(booted.environment)
        let budget = try connectionBudget()
        let member = try Member(
            configuration: configuration, directory: directory, booted: booted, pacer: pacer,
            loopCount: Processors.loopCount, log: log, registry: registry, metrics: metrics,
            sockets: sockets, security: security, healing: healing, proof: booter.recovery.proof,
            rootPassword: rootPassword)
        try member.startLoops(budget: budget)
        try DirectoryWatch(directory).start(for: member)
        try member.start(booted, budget: budget.forPeers) {
            member.ending.serves()
            member.links.endRecovery()
            member.links.switchboard.tellLoops(.serve)
            logger.info("ready to serve client requests")
            sockets.logServing(to: logger)
            let outcome = ServiceNotifier.ready(socket: environment("NOTIFY_SOCKET"))
            if case .failed(let reason) = outcome {
                logger.warning("failed to notify the init daemon", metadata: ["error": "\(text(of: reason))"])
            }
        }
        return (member, healing)
    }

    static func connectionBudget() throws(BootError) -> ConnectionBudget {
        guard let budget = ConnectionBudget.ofDescriptorLimit() else {
            throw .system("file descriptor limit is too low: raise LimitNOFILE or ulimit -n above 150")
        }
        return budget
    }

    static func environment(_ name: String) -> String? {
        // The value is copied at once, and no code of this process changes the environment.
        unsafe getenv(name).map { unsafe String(cString: $0) }
    }

    private static func write(_ text: String, to descriptor: Int32) {
        var rest = ArraySlice(text.utf8)
        while !rest.isEmpty {
            // The buffer does not leave the closure.
            let count = unsafe Array(rest).withUnsafeBytes {
                unsafe Glibc.write(descriptor, $0.baseAddress, $0.count)
            }
            if count <= 0 { return }
            rest = rest.dropFirst(count)
        }
    }

    private static func log(_ notices: [ConfigurationNotice], to logger: Logger) {
        for notice in notices {
            var metadata: Logger.Metadata = [:]
            for field in notice.fields { metadata[field.name] = "\(field.value)" }
            logger.log(
                level: notice.level == .warning ? .warning : .info, "\(notice.message)", metadata: metadata)
        }
    }
}
