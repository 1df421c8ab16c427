import EtcdAPI
import HTTP
import MVCC
import Wire

/// A WatchResponse whose events come in parts, or are too large to be copied for each watcher. Nothing else
/// may be sent on its stream until all of it is queued.
struct LongResponse {
    enum Form {
        /// One message, whose parts are queued as they come.
        case streamed(textSize: Int?)
        /// Messages with at least one event each, and otherwise fewer than `room` bytes of them. All but the
        /// last have `fragment` set.
        case fragments(room: Int)
    }

    private let head: [UInt8]
    private let form: Form
    /// The bytes of events that have not come yet.
    private var missing: Int
    /// The events of the next message.
    private var gathered: [UInt8] = []
    /// The parts or messages for which the queue had no room. Nil until a compaction presses.
    var spool: Spool?

    /// `head`: the fields before the events, which have `size` bytes.
    init(head: [UInt8], size: Int, _ form: Form, to call: GRPCCall, _ responder: Responder) {
        self.head = head
        self.form = form
        missing = size
        guard case .streamed(let textSize) = form else { return }
        responder.countSent(.watch, size: head.count + size)
        call.send(beginning: head, ofMessage: head.count + size, textSize: textSize)
    }

    /// Whether all its events have come.
    var isComplete: Bool { missing == 0 }
    var hasSpooled: Bool { spool?.isEmpty == false }

    /// `isQueueFull` sends the part to the spool, if there is one.
    mutating func add(_ part: WatchEvents, to call: GRPCCall, isQueueFull: Bool, _ responder: Responder) {
        func pass(_ piece: [UInt8]) {
            if hasSpooled || isQueueFull && spool != nil {
                spool?.append(piece)
            } else {
                queue(piece, in: call, responder)
            }
        }
        let bytes = part.bytes
        missing -= bytes.count
        switch form {
        case .streamed: return pass(bytes)
        case .fragments(let room):
            var start = 0
            for end in part.ends {
                if !gathered.isEmpty, gathered.count + end - start >= room { pass(endFragment()) }
                gathered += bytes[start..<end]
                start = end
            }
        }
        if isComplete { pass(endFragment(isLast: true)) }
    }

    /// Moves one fragment, or a part of up to `count` bytes, from the spool to the queue. Returns false if
    /// the spool cannot be read.
    mutating func unspool(upTo count: Int, to call: GRPCCall, _ responder: Responder) -> Bool {
        let count = if case .streamed = form { count } else { Int.max }
        guard let piece = spool?.removeFirst(upTo: count) else { return false }
        queue(piece, in: call, responder)
        return true
    }

    private func queue(_ piece: [UInt8], in call: GRPCCall, _ responder: Responder) {
        if case .streamed = form { call.send(part: piece) } else { responder.send(call, .watch, piece) }
    }

    private mutating func endFragment(isLast: Bool = false) -> [UInt8] {
        var message = head
        message.appendField(WatchResponse.Field.fragment, !isLast)
        message += gathered
        gathered = []
        return message
    }
}
