import HTTP
import Scheduling

/// Tells the scheduler what watch streams, observers and backups keep for a client that does not read them.
/// That client may need another response first, which therefore must not wait for this memory.
struct UnreadStreams {
    /// The connections whose `Share.eventBytes` is set.
    private var counted: [Share] = []
    /// The backups that wait for memory or hold some, by the number of their connection.
    private var backups: [Int: [GRPCCall]] = [:]
    /// The watch streams and observers that this member has ended, and whose last bytes are not read.
    private var ended: [GRPCCall] = []

    mutating func add(ended call: GRPCCall) { if call.heldAnswerBytes > 0 { ended.append(call) } }

    mutating func add(backup call: GRPCCall) { backups[call.share.number, default: []].append(call) }

    /// Whether an earlier backup of its connection is not read to its end.
    func isFurther(backup call: GRPCCall) -> Bool {
        backups[call.share.number]?.first(where: \.holdsBackup) !== call
    }

    /// Has to be called at every tick. `streams` gives the calls of the watch streams and observers.
    mutating func count(in scheduler: Scheduler, streams: () -> [GRPCCall]) {
        for share in counted { share.eventBytes = 0 }
        counted.removeAll()
        backups = backups.mapValues { $0.filter(\.holdsBackup) }.filter { !$0.value.isEmpty }
        ended.removeAll { $0.heldAnswerBytes == 0 }
        guard scheduler.freeAnswerBytes < scheduler.limits.wholeAnswerBytes else { return }
        // The others drain by themselves. If they were counted, ever more events could pass them.
        let unread = (streams() + ended).filter { $0.isWindowClosed || $0.isInner }
        for call in unread + backups.values.joined() where call.heldAnswerBytes > 0 {
            if call.share.eventBytes == 0 { counted.append(call.share) }
            call.share.eventBytes += call.heldAnswerBytes
        }
    }
}

extension GRPCCall {
    fileprivate var holdsBackup: Bool { isOpen || heldAnswerBytes > 0 }

    /// Whether events of this size would stay in memory until the client reads this stream.
    func wouldKeep(eventsOf size: Int) -> Bool {
        // The header of the response and the rest of its pairs take less than this.
        isInner || !fitsWindow(messageOf: size + 128)
    }
}
