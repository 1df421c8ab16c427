import Logging
import Net
import Recovery
import Store
import Synchronization
import TLS
import Telemetry

/// Reads certificates and token keys again when their files have changed, and warns before certificates
/// expire.
///
/// Files that cannot be used change nothing: the log gets one line, and the earlier contents stay in use.
struct Renewal {
    private let security: MemberSecurity
    private var tokens: TokenKeys?
    private let stop: StopSignal
    private let logger: Logger
    private let daysLeft: Labelled<Gauge>
    private let secondsLeft: Labelled<Gauge>
    private let openPeerPort: Labelled<Gauge>
    /// The errors that were logged since the last successful renewal.
    private var refused: Set<String> = []
    /// For each file the number of remaining days in the last warning.
    private var announced: [String: Int] = [:]
    /// The warnings about short keys that were logged.
    private var weaknesses: Set<String> = []

    private static let interval: Duration = .milliseconds(500)
    /// From this number of remaining days on there is a warning each day.
    static let warningDays = 30

    /// Ends `run` from another thread.
    struct StopSignal: Sendable {
        fileprivate let bell: Doorbell
        private let flag = Flag()

        private final class Flag: Sendable { let isSet = Atomic(false) }

        init() throws(NetError) { bell = try Doorbell() }

        func send() {
            flag.isSet.store(true, ordering: .releasing)
            bell.ring()
        }

        fileprivate var isSent: Bool { flag.isSet.load(ordering: .acquiring) }
    }

    init(
        _ security: MemberSecurity, tokens: TokenKeys?, stop: StopSignal, metrics: ServerMetrics,
        logger: Logger
    ) {
        self.security = security
        self.tokens = tokens
        self.stop = stop
        self.logger = logger
        daysLeft = metrics.member.certificateDays
        secondsLeft = metrics.member.certificateSeconds
        openPeerPort = metrics.member.openPeerPort
    }

    /// Whether there is anything to renew.
    var isNeeded: Bool { tokens != nil || !security.uses.isEmpty }

    /// Runs until the stop signal.
    mutating func run() {
        tellOfPeerPort()
        while !stop.isSent {
            look()
            stop.bell.wait(timeout: Self.interval)
        }
    }

    private mutating func look() {
        var refusals: Set<String> = []
        var isRenewed = false
        for use in security.uses {
            switch use.identity.renew() {
            case nil: break
            case .renewed: isRenewed = true
            case .refused(let error): refusals.insert(use.describe(error))
            }
        }
        if isRenewed {
            refused = []
            logger.info("certificates were renewed")
            tellOfPeerPort()
        }
        if let problem = tokens?.renew(logger) { refusals.insert(problem) }
        for problem in refusals.sorted() where refused.insert(problem).inserted {
            logger.warning(
                "a file of certificates or keys has changed and is no good; what it held before stays in use",
                metadata: ["error": "\(problem)"])
        }
        tellEnds()
        warnOfShortKeys()
    }

    private func tellOfPeerPort() {
        openPeerPort.removeAll()
        if let flaw = security.peerPortFlaw { openPeerPort.with(flaw).set(1) }
    }

    private mutating func warnOfShortKeys() {
        for use in security.uses {
            for (part, text) in use.identity.current.weaknesses where weaknesses.insert(text).inserted {
                logger.warning(
                    "a certificate has a short key",
                    metadata: ["flag": "--\(use.flag(part))", "advice": "\(text)"])
            }
        }
    }

    private mutating func tellEnds() {
        let now = WallTime.seconds()
        var told: Set<String> = []
        var isEnding = false
        for use in security.uses {
            for expiry in use.identity.current.expiries where told.insert(expiry.file).inserted {
                let left = Double(expiry.seconds - now) / 86_400
                secondsLeft.with(expiry.file).set(Double(expiry.seconds - now))
                daysLeft.with(expiry.file).set((left * 100).rounded(.down) / 100)
                let days = Int(left.rounded(.down))
                if days < 1 { isEnding = true }
                if days >= Self.warningDays {
                    announced[expiry.file] = nil
                } else if announced[expiry.file] != days {
                    announced[expiry.file] = days
                    announce(use.flag(expiry.part), expiry.file, days, isOver: left <= 0)
                }
            }
        }
        // A self-signed certificate is replaced before it expires.
        if isEnding, let problem = security.renewSelfMade() { logger.warning("\(problem)") }
    }

    private func announce(_ flag: String, _ file: String, _ days: Int, isOver: Bool) {
        let metadata: Logger.Metadata = ["flag": "--\(flag)", "file": "\(file)", "days": "\(days)"]
        if isOver {
            logger.error("a certificate has expired", metadata: metadata)
        } else {
            logger.warning("a certificate expires soon", metadata: metadata)
        }
    }
}

/// The key files of the token provider `jwt`.
struct TokenKeys {
    private let option: TokenOption
    private let tokens: WebTokens
    /// The state of the files when they were last read, and at the last call of `renew` (see
    /// `TLSIdentity.renew`).
    private var read: [FileStamp?]
    private var seen: [FileStamp?]

    /// Nil for a provider without keys. The keys were read before; `option` is the one that `provider` was
    /// made from.
    init?(_ option: TokenOption, _ provider: TokenProvider) {
        guard case .web(let tokens) = provider else { return nil }
        self.option = option
        self.tokens = tokens
        read = option.keyFiles.map(FileStamp.init)
        seen = read
    }

    /// Reads changed keys. Returns the error if they cannot be used.
    mutating func renew(_ logger: Logger) -> String? {
        let stamps = option.keyFiles.map(FileStamp.init)
        defer { seen = stamps }
        guard stamps != read, stamps == seen else { return nil }
        read = stamps
        do throws(BootError) {
            try option.renew(tokens)
            logger.info("token keys were renewed")
            return nil
        } catch {
            return error.description
        }
    }
}
