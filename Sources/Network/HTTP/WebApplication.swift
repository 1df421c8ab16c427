import Net

/// Answers the plain HTTP requests of one event loop.
package protocol WebApplication: AnyObject {
    /// Called with a whole request. The application answers it exactly once through `responder`, now or
    /// later, on the thread of the loop.
    func handle(_ request: WebRequest, _ responder: WebResponder)
    /// Called when the headers of a request with a body are complete; `head.body` is empty. Returns the
    /// object that receives the body piece by piece, without a size limit. If it returns nil, which is the
    /// default, the body is collected and `handle` is called.
    func bodyReceiver(_ head: WebRequest, _ responder: WebResponder) -> (any WebBodyReceiver)?
    /// The size to which a collected body of HTTP/1.1 is limited, where the page needs less than
    /// `HTTPLimits.webBodyBytesMax`. A larger one gets 413 before it is read.
    func bodyBytesMax(_ head: WebRequest) -> Int
}

extension WebApplication {
    package func bodyReceiver(_ head: WebRequest, _ responder: WebResponder) -> (any WebBodyReceiver)? { nil }
    package func bodyBytesMax(_ head: WebRequest) -> Int { .max }
}

/// Receives the body of one request piece by piece. The request may be answered at any time. If the answer is
/// a stream, the body continues beside it. After any other answer the rest of the body is dropped and the
/// connection is closed.
package protocol WebBodyReceiver: AnyObject {
    func received(_ piece: [UInt8])
    /// Called when the body is complete.
    func ended()
    /// Called if the connection was lost before the body and the answer were complete. This is the last call.
    func cancelled()
    /// The bytes that it keeps of a message that is not whole yet.
    var heldBytes: Int { get }
}

extension WebBodyReceiver {
    package var heldBytes: Int { 0 }
}

/// Produces the body of an answer of any length, piece by piece, when there is room for it.
package protocol WebStreamSource: AnyObject {
    /// Appends the next part of the body to `output`, which may hold other bytes, and stops when `output` has
    /// `limit` bytes. If it appends nothing, it is called again after `WebStream.requestFlush`. It must not
    /// call `WebStream.finish`.
    func produce(into output: inout [UInt8], limit: Int)
    /// The same where large parts may be added to `inserts` instead. They count towards `limit`.
    func produce(into output: inout [UInt8], inserts: inout BodyInserts, limit: Int)
    /// The same with the framing of HTTP/1.1's chunks, for a body in which it matters where they end. By
    /// default it returns false, and each output of `produce` becomes a chunk.
    func produceChunks(into output: inout [UInt8], limit: Int) -> Bool
    /// Read after `produce`. True if the body is complete.
    var isFinished: Bool { get }
    /// True if the body is useful after any piece. When the server stops, it then ends the answer where it
    /// is.
    var mayEndAnywhere: Bool { get }
    /// Called when the answer has ended or the connection is lost. This is the last call.
    func closed()
}

extension WebStreamSource {
    package func produce(into output: inout [UInt8], inserts: inout BodyInserts, limit: Int) {
        produce(into: &output, limit: limit)
    }

    package func produceChunks(into output: inout [UInt8], limit: Int) -> Bool { false }
    package var isFinished: Bool { false }
    package var mayEndAnywhere: Bool { true }
}

/// Receives the events of a client that waits for the answer to its request.
package protocol WebClientObserver: AnyObject {
    /// Called when the client has ended its side of the connection. It may still read the answer; the server
    /// cannot know that.
    func clientFellSilent()
    /// Called when the connection is lost. This is the last call.
    func clientLeft()
}

/// A header field. The name is stored as it was written, and compared without case.
package struct WebHeader: Sendable, Equatable {
    package var name: String
    package var value: String

    package init(_ name: String, _ value: String) {
        self.name = name
        self.value = value
    }

    /// Compares the name without case (ASCII).
    package func isNamed(_ name: String) -> Bool {
        self.name.utf8.count == name.utf8.count
            && self.name.utf8.elementsEqual(name.utf8, by: isSameIgnoringCase)
    }
}

extension [WebHeader] {
    func first(named name: String) -> String? { first { $0.isNamed(name) }?.value }
}

/// A request with its body, which has at most `HTTPLimits.webBodyBytesMax` bytes.
package struct WebRequest: Sendable {
    /// The method as it was sent, such as `GET` or `POST`.
    package var method: String
    /// The path of the target, such as `/health`, without percent-decoding.
    package var path: String
    /// The part of the target after `?`, without decoding; empty if there is none.
    package var query: String
    /// In the order of arrival; a repeated field appears repeatedly.
    package var headers: [WebHeader]
    package var body: [UInt8]
    package var peer: SocketAddress
    /// The common name of the client's certificate, if the server required one.
    package var peerCommonName: [UInt8]?
    /// Whether it has come by TLS.
    package var isSecure = false

    /// The first value of a field. The name is compared without case (ASCII).
    package func header(_ name: String) -> String? { headers.first(named: name) }
}

/// An answer. Content-Length, Date and Connection are added when it is encoded.
package struct WebResponse: Sendable, Equatable {
    package var status: Int
    package var headers: [WebHeader]
    package var body: [UInt8]
    /// If true, HTTP/1.1 carries the body as one chunk, and without Content-Length.
    package var isOneChunk = false

    package init(status: Int, headers: [WebHeader] = [], body: [UInt8] = []) {
        self.status = status
        self.headers = headers
        self.body = body
    }

    /// The text after the number in a status line.
    package static func reason(_ status: Int) -> String { HTTP1Response.reason(status) }
}

/// Compares two ASCII letters without case, as header names need it.
func isSameIgnoringCase(_ left: UInt8, _ right: UInt8) -> Bool { lowercased(left) == lowercased(right) }

func lowercased(_ byte: UInt8) -> UInt8 { byte >= 0x41 && byte <= 0x5a ? byte | 0x20 : byte }
