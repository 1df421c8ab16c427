/// What a follower has got from the leader of its term, be it durable or not.
struct Receipt {
    /// The last entry that is known to equal the leader's.
    var index = LogIndex(0)
    /// The appends since the last write became durable.
    var waitingCount = 0
    /// The highest `Remarks.durable`.
    var leaderDurable = LogIndex(0)
}

/// Keeps appends coming while their acknowledgements wait for the follower's disk.
///
/// A response to a heartbeat says which entries have arrived (`Remarks.received`). The leader learns from it
/// only what to send next. It counts for no commit, and the bytes of the window stay taken, so they bound how
/// far the follower gets ahead of its WAL.
extension Node {
    /// Acknowledges an append once that is durable, and responds at once where the leader would wait.
    mutating func acceptAppend(through index: LogIndex, from leader: MemberID) {
        send(.appendAccepted(index), to: leader, revealing: .log)
        guard index > receipt.index else { return }
        let isProbedInVain = receipt.index == LogIndex(0) && impediment == .disk
        (receipt.index, receipt.waitingCount) = (index, receipt.waitingCount + 1)
        let fillsWindow = receipt.waitingCount.isMultiple(of: Self.appendsPerReceipt)
        if isProbedInVain || fillsWindow {
            send(.heartbeatResponse(context: []), to: leader, revealing: .nothing)
        }
    }

    /// A quarter of the usual window.
    private static let appendsPerReceipt = 128

    /// Nil unless an acknowledgement waits for the disk, and the member wants more entries meanwhile.
    var toldReceipt: LogIndex? {
        receipt.index > log.persisted && !applying.isFull && mayApplyAheadOfDisk ? receipt.index : nil
    }

    /// Returns false if the response has no receipt that is of use.
    mutating func takeReceipt(of message: Message, at place: Int) -> Bool {
        guard let index = message.remarks.received, index > roster[place].match, index <= log.last,
            canContinue(after: index), !roster[place].isInstallingSnapshot
        else { return false }
        roster[place].noteReceipt(of: index)
        return true
    }

    /// The size of the committed entries that are not durable here. Only a minority can have any.
    package var bytesAheadOfDisk: Int {
        guard log.persisted < log.committed else { return 0 }
        return log.unpersistedBytes - log.bytes(after: log.committed, through: log.last)
    }
}
