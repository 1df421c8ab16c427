import HTTP
import MVCC
import Net

/// Lets the entries of clients into the log a limited number at a time, and makes the others take turns.
///
/// Behind the event loop everything is done in the order of arrival, so a write waits for all that was
/// proposed before it. That is kept short here, where the clients are known. The queue is bounded by the
/// `MemoryBudget`: first its connections are not read, then their entries are refused.
///
/// The load of an entry is its size, or more if it has many changes. Entries with more than a little are
/// limited by the sum of their loads, and are slowed down while the database lags behind: otherwise its
/// transactions grow until every sync of the log, and then the apply thread, waits for them.
final class ProposalQueue {
    /// A slice keeps the elements that were taken from it, so the bytes are in an object that gives them up.
    private final class Queued {
        let id: UInt64
        var entry: (data: [UInt8], call: GRPCCall)?

        init(_ id: UInt64, _ data: [UInt8], _ call: GRPCCall) {
            self.id = id
            entry = (data, call)
        }
    }

    /// Entries up to this load are limited by their number only, so that they do not wait behind large ones.
    private static let uncountedLoadMax = 1024
    /// The load of a change. Applying it takes about as long as writing so many bytes.
    private static let changeLoad = 512

    private let context: ServicesContext
    private let engine: any Engine
    private let memory: MemoryBudget
    private let countMax: Int
    private let loadMax: Int
    private var queue = FairQueue<Queued>()
    /// The entries that are proposed and not answered.
    private var count = 0
    private var load = 0
    /// No large entry is proposed before this time, unless the database has caught up.
    private var pausedUntil: MonotonicTime?
    /// The pauses of a busy loop end late. It makes up for so much of that.
    private static let lateness: Duration = .milliseconds(20)

    init(_ context: ServicesContext, memory: MemoryBudget) {
        self.context = context
        engine = context.engine
        self.memory = memory
        countMax = context.limits.proposalsMax
        loadMax = memory.bytes / 16
    }

    private var isDatabaseBehind: Bool { context.keyspace.unflushedBytes >= context.limits.pacedFromBytes }

    private func hasRoom() -> Bool {
        if pausedUntil != nil, !isDatabaseBehind { pausedUntil = nil }
        return count < countMax && load < loadMax && pausedUntil.map { context.clock() >= $0 } ?? true
    }

    /// When `proposeDue` has to be called again although no entry has ended.
    var nextDue: MonotonicTime? { queue.isEmpty || count >= countMax || load >= loadMax ? nil : pausedUntil }

    /// Proposes the entry now or in its turn. Returns false if it is refused; otherwise `ended` has to
    /// follow.
    func add(_ id: UInt64, _ data: [UInt8], isBrief: Bool, changes: Int, of call: GRPCCall) -> Bool {
        let load = max(data.count, changes * Self.changeLoad)
        call.entryLoad = load > Self.uncountedLoadMax ? load : 0
        let mayPass = call.entryLoad == 0 ? count < countMax : queue.isEmpty && hasRoom()
        guard let account = call.account, !mayPass || account.queuedEntries > 0 else {
            memory.addEntry(of: call, size: data.count)
            propose(id, data, isBrief: isBrief, of: call)
            return true
        }
        if memory.refuses(account) { return false }
        memory.addEntry(of: call, size: data.count)
        call.isEntryQueued = true
        account.queuedEntries += 1
        queue.append(Queued(id, data, call), to: Lane(client: account.clientNumber, part: account.number))
        return true
    }

    private func propose(_ id: UInt64, _ data: [UInt8], isBrief: Bool, of call: GRPCCall) {
        count += 1
        load += call.entryLoad
        if data.count > Self.uncountedLoadMax, isDatabaseBehind {
            // The rate falls to a sixteenth as the lag grows, and so finds that of the disk.
            let lag = Double(context.keyspace.unflushedBytes + 1) / Double(context.limits.pacedFromBytes + 1)
            let pause = Double(data.count) / Double(context.limits.pacedBytesPerSecond) * min(lag * lag, 16)
            let now = context.clock()
            pausedUntil = max(pausedUntil ?? now, now + (.zero - Self.lateness)) + .seconds(pause)
        }
        engine.propose(id, data, isBrief: isBrief)
    }

    /// Proposes queued entries while there is room. Those whose clients have gone are never proposed, and
    /// `abandon` is called with their ids.
    func proposeDue(abandon: (UInt64) -> Void) {
        while !queue.isEmpty, hasRoom(), let next = queue.popFirst() {
            guard let (data, call) = next.entry.take(), call.isEntryQueued else { continue }
            if call.isOpen {
                dequeue(call)
                propose(next.id, data, isBrief: false, of: call)
            } else {
                ended(call)
                abandon(next.id)
            }
        }
    }

    private func dequeue(_ call: GRPCCall) {
        call.isEntryQueued = false
        call.account?.queuedEntries -= 1
    }

    /// Has to be called when the entry of a call is answered, refused or timed out.
    func ended(_ call: GRPCCall) {
        guard call.entrySize > 0 else { return }
        if call.isEntryQueued {
            dequeue(call)
        } else {
            count -= 1
            load -= call.entryLoad
        }
        memory.removeEntry(of: call)
    }
}
