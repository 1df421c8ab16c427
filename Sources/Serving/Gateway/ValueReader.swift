import EtcdAPI
import Wire

/// Turns a sequence of JSON values, which comes in pieces, into protobuf messages.
struct ValueReader: Sendable {
    /// The messages of one `read`, and what has ended it.
    struct Batch: Sendable {
        var messages: [[UInt8]] = []
        /// Why the value behind the messages is none.
        var failure: MalformedJSON?
        /// False if there may be further whole values.
        var isLast = true
    }

    private let type: Schema.Message
    private var scanner = JSONScanner()
    /// What has come. The next value begins at `start`, and the scanner has seen it up to `scanned`.
    private var body: [UInt8] = []
    private var start = 0
    private var scanned = 0

    init(of type: Schema.Message) { self.type = type }

    /// The bytes that are no message yet.
    var heldBytes: Int { body.count - start }

    mutating func append(_ piece: [UInt8]) {
        if body.isEmpty { body = piece } else if !piece.isEmpty { body += piece }
    }

    /// Reads at most `countMax` values. If the body `isWhole`, its end also ends a value.
    mutating func read(atMost countMax: Int = .max, isWhole: Bool) -> Batch {
        var batch = Batch()
        do throws(MalformedJSON) {
            while try hasValue(isWhole: isWhole) {
                batch.messages.append(try RequestReader.read(Array(body[start..<scanned]), at: 0, as: type))
                (start, scanner) = (scanned, JSONScanner())
                batch.isLast = batch.messages.count < countMax
                if !batch.isLast { return batch }
            }
        } catch {
            batch.failure = error
        }
        if start > 0 { (body, start, scanned) = (Array(body[start...]), 0, scanned - start) }
        return batch
    }

    private mutating func hasValue(isWhole: Bool) throws(MalformedJSON) -> Bool {
        if try scanner.scan(body, from: &scanned) { return true }
        return isWhole ? try scanner.end() : false
    }
}
