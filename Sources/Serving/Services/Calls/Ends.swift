import Backend
import EtcdAPI
import HTTP
import Logging
import MVCC
import Store

/// What an `EndReason` was the end of.
package enum Ended: Int, CaseIterable, Sendable {
    case call, watch
}

/// How often calls and watches ended for each reason; answered calls are counted by method and code alone.
struct EndCounts {
    private var counts = [UInt64](repeating: 0, count: Ended.allCases.count * EndReason.allCases.count)

    private static let places = Dictionary(
        uniqueKeysWithValues: EndReason.allCases.enumerated().map { ($0.element, $0.offset) })

    mutating func add(_ kind: Ended, _ reason: EndReason, _ count: Int = 1) {
        counts[Self.place(kind, reason)] += UInt64(count)
    }

    private static func place(_ kind: Ended, _ reason: EndReason) -> Int {
        kind.rawValue * EndReason.allCases.count + (places[reason] ?? 0)
    }

    subscript(kind: Ended, reason: EndReason) -> UInt64 { counts[Self.place(kind, reason)] }

    static func += (sum: inout EndCounts, more: EndCounts) {
        for place in sum.counts.indices { sum.counts[place] += more.counts[place] }
    }
}

extension EndReason {
    /// By the texts of the statuses, for Lock and Election pass them on with another code.
    private static let byText: [String: EndReason] = {
        let statuses: [(EndReason, [GRPCStatus])] = [
            (
                .timedOut,
                [
                    .requestTimedOut, .timedOutOverLeader, .timedOutOverConnection, .applyTooSlow,
                    .leaderTransferTookTooLong,
                ]
            ),
            (.noLeader, [.noLeader, .unhealthyCluster]), (.leaderChanged, [.leaderChanged]),
            (.stopping, [.serverStopped]), (.overloaded, [.tooManyRequests, .proposalDropped]),
            (.noSpace, [GRPCStatus(.noSpace)]), (.sentOn, [.sentOn]),
            (.databaseFailed, [.readFailed, GRPCStatus(.corruptCluster)]),
            (.compacted, [GRPCStatus(.compacted)]),
            (.malformed, [.malformedRequest, .malformedStreamMessage, .missingRequest]),
        ]
        let pairs = statuses.flatMap { reason, list in list.map { ($0.message, reason) } }
        return Dictionary(pairs, uniquingKeysWith: { first, _ in first })
    }()

    /// Why a call ended that got this status.
    init(_ status: GRPCStatus) {
        self = status.code == .ok ? .answered : Self.byText[status.message] ?? .refused
    }
}

extension Responder {
    /// Counts and logs a call that ended with an error.
    func note(_ call: GRPCCall, _ method: Method, _ status: GRPCStatus, _ reason: EndReason) {
        counters.ends.add(.call, reason)
        if status == .tooManyRequests { call.account?.countRefusal() }
        context.log?.write(
            reason.concernsOperator ? .failure : .end, reason.concernsOperator ? .warning : .debug,
            status.message.isEmpty ? "call ended" : "\(status.message)",
            [
                "method": "\(method.path)", "reason": "\(reason.rawValue)",
                "took": .stringConvertible(lastCall.time),
            ].naming(call))
    }

    /// Counts and logs watches that ended; of one that was cancelled only its stream is told.
    func noteWatches(_ count: Int, of call: GRPCCall, _ reason: EndReason) {
        if count == 0 { return }
        counters.ends.add(.watch, reason, count)
        context.log?.write(
            reason.concernsOperator ? .failure : .end, reason.concernsOperator ? .warning : .debug,
            "watch ended",
            ["reason": "\(reason.rawValue)", "watches": .stringConvertible(count)].naming(call))
    }

    /// Ends a call whose answer could not be read from the database.
    func finish(_ call: GRPCCall, _ method: Method, _ error: ReadError) {
        guard case .failed(let failure) = error, !failure.isShortage else {
            return finish(call, method, GRPCStatus(error))
        }
        noteFailedRead(failure, for: method)
        finish(call, method, GRPCStatus(error), because: .databaseFailed)
    }

    /// A disk that fails, or a file that is damaged, is worth a line whoever meets it.
    func noteFailedRead(_ failure: MVCCError, for method: Method) {
        context.log?.write(
            .failedRead, .error, "the database could not be read",
            ["error": "\(failure)", "method": "\(method.path)"])
    }
}

extension MVCCError {
    /// Something of which there will be more in a moment.
    var isShortage: Bool {
        if case .backend(let error) = self { error.isShortage } else { false }
    }
}
