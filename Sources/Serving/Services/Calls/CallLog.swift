import EtcdAPI
import HTTP
import Logging
import Net
import Store
import Synchronization
import Telemetry

/// What the services of all loops tell the log. Of each kind of line a few a second at most: on a bad day
/// every call may be worth one, and lines cost time, too.
package final class CallLog: Sendable {
    /// From when on a call is slow.
    package struct Thresholds: Sendable {
        /// --warning-unary-request-duration.
        package var request: Duration
        /// --warning-apply-duration, for reads as well.
        package var apply: Duration

        package init(request: Duration, apply: Duration) {
            self.request = request
            self.apply = apply
        }
    }

    enum Kind: Int, CaseIterable {
        case slowRequest, slowRead, readIndex, revoke, end, failure, failedRead, staleBackup, failedLogin
    }

    let thresholds: Thresholds
    private let logger: Logger
    private let budgets: Mutex<[LineBudget]>

    package init(thresholds: Thresholds, logger: Logger) {
        self.thresholds = thresholds
        self.logger = logger
        budgets = Mutex(Kind.allCases.map { _ in LineBudget(lines: 10, per: .seconds(1)) })
    }

    /// Writes a line of a kind that may come often.
    func write(
        _ kind: Kind, _ level: Logger.Level, _ message: @autoclosure () -> Logger.Message,
        _ metadata: @autoclosure () -> Logger.Metadata
    ) {
        guard level >= logger.logLevel,
            let untold = budgets.withLock({ $0[kind.rawValue].take(at: MonotonicTime.now().nanoseconds) })
        else { return }
        var metadata = metadata()
        if untold > 0 { metadata["untold-lines"] = .stringConvertible(untold) }
        logger.log(level: level, message(), metadata: metadata)
    }

    /// Writes a line of a kind that comes seldom.
    func write(_ level: Logger.Level, _ message: Logger.Message, _ metadata: Logger.Metadata) {
        logger.log(level: level, message, metadata: metadata)
    }

    /// A read round was not answered, and is asked for again under this token.
    func reportRetry(_ token: UInt64, after interval: Duration) {
        write(
            .readIndex, .warning, "waiting for ReadIndex response took too long, retrying",
            [
                "sent-request-id": .stringConvertible(token),
                "retry-timeout": .stringConvertible(interval),
            ])
    }

    func reportStaleBackup(for call: GRPCCall, at revision: Int64) {
        write(
            .staleBackup, .warning, "no majority confirms this backup, so it may lack the newest writes",
            ["remote": "\(call.peer)", "revision": .stringConvertible(revision)])
    }

    /// `user` is nil if there is none of that name, which may be a password that was typed too early.
    func reportFailedLogin(_ call: GRPCCall, user: [UInt8]?) {
        write(
            .failedLogin, .warning, user == nil ? "unknown user" : "invalid password",
            (user.map { ["user-name": "\(String(decoding: $0.prefix(256), as: UTF8.self))"] } ?? [:]).naming(
                call))
    }

    /// An expired lease was not revoked; it is tried again.
    func reportRefusal(of lease: Int64, _ status: GRPCStatus) {
        write(
            .revoke, .warning, "failed to revoke lease",
            [
                "lease-id": "\(String(UInt64(bitPattern: lease), radix: 16))", "error": "\(status.message)",
            ])
    }

    /// A call took long until its answer was sent.
    func reportSlow(_ call: GRPCCall, _ method: Method, _ stages: [CallStage]) {
        write(
            .slowRequest, .warning, "request stats",
            [
                "time spent": .stringConvertible(call.times.finished - call.began),
                "expected-duration": .stringConvertible(thresholds.request),
                "response type": "\(method.path)",
                "code": .stringConvertible(Int(call.times.code.rawValue)),
            ].with(stages).naming(call))
    }

    /// A read that did not go through the log took long, the wait for its read point included.
    func reportSlow(
        _ call: GRPCCall, read prefix: String, _ request: String, response: String, took time: Duration,
        _ stages: [CallStage]
    ) {
        write(
            .slowRead, .warning, "apply request took too long",
            [
                "took": .stringConvertible(time), "expected-duration": .stringConvertible(thresholds.apply),
                "prefix": "\(prefix)", "request": "\(request)", "response": "\(response)",
            ].with(stages).naming(call))
    }

    /// An entry took long to apply. `call` is nil if none waits for it any more.
    func reportSlow(applying fields: Logger.Metadata, for call: GRPCCall?) {
        write(.warning, "apply request took too long", call.map(fields.naming) ?? fields)
    }
}

extension Logger.Metadata {
    /// With the address and the name of the call's client.
    func naming(_ call: GRPCCall) -> Logger.Metadata {
        var fields = self
        fields["remote"] = "\(call.peer)"
        fields["client"] = call.account.map { "\($0.name)" }
        return fields
    }

    /// With the time of each stage, under its name.
    fileprivate func with(_ stages: [CallStage]) -> Logger.Metadata {
        var fields = self
        for stage in stages { fields[stage.name.rawValue] = .stringConvertible(stage.time) }
        return fields
    }
}
