import EtcdAPI
import HTTP
import MVCC
import Wire

/// A WatchResponse whose events come in parts, or are too large to be copied for each watcher. Nothing else
/// may be sent on its stream until it is complete.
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

    /// `head`: the fields before the events, which have `size` bytes.
    init(head: [UInt8], size: Int, _ form: Form, to call: GRPCCall, _ responder: Responder) {
        self.head = head
        self.form = form
        missing = size
        guard case .streamed(let textSize) = form else { return }
        responder.countSent(.watch, size: head.count + size)
        call.send(beginning: head, ofMessage: head.count + size, textSize: textSize)
    }

    var isComplete: Bool { missing == 0 }

    mutating func add(_ part: WatchEvents, to call: GRPCCall, _ responder: Responder) {
        let bytes = part.bytes
        missing -= bytes.count
        switch form {
        case .streamed: return call.send(part: bytes)
        case .fragments(let room):
            var start = 0
            for end in part.ends {
                if !gathered.isEmpty, gathered.count + end - start >= room { send(to: call, responder) }
                gathered += bytes[start..<end]
                start = end
            }
        }
        if isComplete { send(isLast: true, to: call, responder) }
    }

    private mutating func send(isLast: Bool = false, to call: GRPCCall, _ responder: Responder) {
        var message = head
        message.appendField(WatchResponse.Field.fragment, !isLast)
        message += gathered
        gathered = []
        responder.send(call, .watch, message)
    }
}
