import HTTP
import Net
import Store

/// Reads that wait until their connections have taken earlier answers (`ClientAccount.isBehindInReading`),
/// and writes whose answers list pairs. They wait for as long as their client goes on reading.
final class HeldReads {
    private struct Line {
        let account: ClientAccount
        var reads: ArraySlice<(read: PendingRead, deadline: MonotonicTime)> = []
        var bytes = 0
    }

    /// The requests that one connection may leave waiting. Further ones are refused.
    private static let lineBytesMax = 64 << 20
    /// A request counts at least so much, so that cancelled calls cannot pile up.
    private static let requestBytesMin = 512

    private let requests: EngineRequests
    /// By `ClientAccount.number`.
    private var lines: [Int: Line] = [:]
    private var bytes = 0
    private var isReleasing = false

    init(_ requests: EngineRequests) { self.requests = requests }

    var isEmpty: Bool { lines.isEmpty }

    /// While this is false, writes go on to the `ProposalQueue`, which can stop their clients from sending.
    var hasRoomForWrites: Bool { bytes < min(requests.responder.clients.memory.bytes, Self.lineBytesMax / 2) }

    /// Keeps the read and returns true, unless it may be performed now. It does not overtake those that wait.
    @inline(__always) func holds(_ read: @autoclosure () -> PendingRead, of call: GRPCCall) -> Bool {
        guard let account = call.account, account.isBehindInReading || account.hasHeldReads && !isReleasing
        else { return false }
        add(read(), of: account)
        return true
    }

    private func add(_ read: PendingRead, of account: ClientAccount) {
        guard lines[account.number]?.bytes ?? 0 < Self.lineBytesMax else {
            return requests.fail(read, .tooManyRequests)
        }
        account.hasHeldReads = true
        lines[account.number, default: Line(account: account)].reads.append((read, requests.deadline))
        lines[account.number]?.bytes += Self.size(of: read)
        bytes += Self.size(of: read)
    }

    private static func size(of read: PendingRead) -> Int {
        let size =
            switch read {
            case .admission(_, _, let request): request.count
            case .txn(_, let transaction): transaction.request.count
            case .range(_, let query), .rangeStream(_, let query): query.key.count + query.rangeEnd.count
            default: 0
            }
        return max(size, requestBytesMin)
    }

    /// Performs the reads of each connection, the oldest first, until it is behind again.
    func release(_ perform: (PendingRead) -> Void) {
        isReleasing = true
        defer { isReleasing = false }
        for account in lines.values.map(\.account) {
            while !account.isBehindInReading, let read = popFirst(of: account) { perform(read) }
        }
    }

    /// Refuses the overdue reads of clients that have stopped reading.
    func tick() {
        for account in lines.values.map(\.account) where account.hasStoppedReading {
            while let deadline = lines[account.number]?.reads.first?.deadline, deadline <= requests.now,
                let read = popFirst(of: account)
            {
                requests.fail(read, .tooManyRequests)
            }
        }
    }

    func endAll(_ status: GRPCStatus) {
        for account in lines.values.map(\.account) {
            while let read = popFirst(of: account) { requests.fail(read, status) }
        }
    }

    private func popFirst(of account: ClientAccount) -> PendingRead? {
        guard let read = lines[account.number]?.reads.popFirst()?.read else { return nil }
        lines[account.number]?.bytes -= Self.size(of: read)
        bytes -= Self.size(of: read)
        if lines[account.number]?.reads.isEmpty == true {
            lines[account.number] = nil
            account.hasHeldReads = false
        }
        return read
    }
}
