import HTTP
import Net

/// Reads that wait until their connections have taken earlier answers (`ClientAccount.isBehindInReading`).
/// There is at most one for each open call.
final class HeldReads {
    private struct Line {
        let account: ClientAccount
        var reads: ArraySlice<(read: PendingRead, deadline: MonotonicTime)> = []
    }

    /// By `ClientAccount.number`.
    private var lines: [Int: Line] = [:]

    var isEmpty: Bool { lines.isEmpty }

    func add(_ read: PendingRead, of account: ClientAccount, deadline: MonotonicTime) {
        account.hasHeldReads = true
        lines[account.number, default: Line(account: account)].reads.append((read, deadline))
    }

    /// Performs the reads of each connection, the oldest first, until it is behind again.
    func release(_ perform: (PendingRead) -> Void) {
        for account in lines.values.map(\.account) {
            while !account.isBehindInReading, let read = popFirst(of: account) { perform(read) }
        }
    }

    func removeExpired(now: MonotonicTime) -> [PendingRead] {
        var expired: [PendingRead] = []
        for account in lines.values.map(\.account) {
            while let deadline = lines[account.number]?.reads.first?.deadline, deadline <= now,
                let read = popFirst(of: account)
            {
                expired.append(read)
            }
        }
        return expired
    }

    func removeAll() -> [PendingRead] { removeExpired(now: MonotonicTime(nanoseconds: .max)) }

    private func popFirst(of account: ClientAccount) -> PendingRead? {
        let read = lines[account.number]?.reads.popFirst()?.read
        if lines[account.number]?.reads.isEmpty == true {
            lines[account.number] = nil
            account.hasHeldReads = false
        }
        return read
    }
}
