import HTTP

/// Lets the entries of clients into the log a limited number at a time, and makes the others take turns.
///
/// Behind the event loop everything is done in the order of arrival, so a write waits for all that was
/// proposed before it. That is kept short here, where the clients are known. The queue is bounded by the
/// `MemoryBudget`: first its connections are not read, then their entries are refused.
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

    /// Entries up to this size are limited by their number only, so that they do not wait behind large ones.
    private static let uncountedBytesMax = 1024

    private let engine: any Engine
    private let memory: MemoryBudget
    private let countMax: Int
    private let bytesMax: Int
    private var queue = FairQueue<Queued>()
    /// The entries that are proposed and not answered.
    private var count = 0
    private var bytes = 0

    init(_ context: ServicesContext, memory: MemoryBudget) {
        engine = context.engine
        self.memory = memory
        countMax = context.limits.proposalsMax
        bytesMax = memory.bytes / 4
    }

    private var hasRoom: Bool { count < countMax && bytes < bytesMax }

    /// Proposes the entry now or in its turn. Returns false if it is refused; otherwise `ended` has to
    /// follow.
    func add(_ id: UInt64, _ data: [UInt8], isBrief: Bool, of call: GRPCCall) -> Bool {
        let mayPass = data.count <= Self.uncountedBytesMax ? count < countMax : hasRoom && queue.isEmpty
        guard let account = call.account, !mayPass || account.queuedEntries > 0 else {
            memory.addEntry(of: call, size: data.count)
            propose(id, data, isBrief: isBrief)
            return true
        }
        if memory.refuses(account) { return false }
        memory.addEntry(of: call, size: data.count)
        call.isEntryQueued = true
        account.queuedEntries += 1
        queue.append(Queued(id, data, call), to: Lane(client: account.clientNumber, part: account.number))
        return true
    }

    private func propose(_ id: UInt64, _ data: [UInt8], isBrief: Bool) {
        count += 1
        if data.count > Self.uncountedBytesMax { bytes += data.count }
        engine.propose(id, data, isBrief: isBrief)
    }

    /// Proposes queued entries while there is room. Those whose clients have gone are never proposed, and
    /// `abandon` is called with their ids.
    func proposeDue(abandon: (UInt64) -> Void) {
        while !queue.isEmpty, hasRoom, let next = queue.popFirst() {
            guard let (data, call) = next.entry.take(), call.isEntryQueued else { continue }
            if call.isOpen {
                dequeue(call)
                propose(next.id, data, isBrief: false)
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
            if call.entrySize > Self.uncountedBytesMax { bytes -= call.entrySize }
        }
        memory.removeEntry(of: call)
    }
}
