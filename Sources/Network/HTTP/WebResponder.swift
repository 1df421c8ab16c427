import Invariants

/// Writes the answer to one request, to a connection of HTTP/1.1 or a stream of HTTP/2.
///
/// Its methods do nothing after the client has disconnected.
package protocol WebCarrier: AnyObject {
    /// Receives the events of the client until the answer begins.
    var observer: (any WebClientObserver)? { get set }
    /// The account of the connection, if that carries many requests at once.
    var account: ClientAccount? { get }
    /// The connection, while it is open.
    var host: (any SessionHost)? { get }
    func respond(_ response: WebResponse)
    /// Begins an answer whose body comes from `source`. Closes `source` at once if the client has
    /// disconnected.
    func stream(_ head: WebResponse, _ source: any WebStreamSource)
    /// Switches the connection to another protocol: `receiver` gets all further input, and `source` produces
    /// all further output. Returns false and does nothing if that is not possible.
    func upgrade(
        _ head: WebResponse, _ source: any WebStreamSource, _ receiver: any WebBodyReceiver
    ) -> Bool
    func keepWaiting()
    func pauseBody()
    func resumeBody()
    func requestFlush()
    func finishStream()
    func cut()
}

extension WebCarrier {
    package var account: ClientAccount? { nil }
    package var host: (any SessionHost)? { nil }
    package func upgrade(
        _ head: WebResponse, _ source: any WebStreamSource, _ receiver: any WebBodyReceiver
    ) -> Bool { false }
    package func keepWaiting() {}
    package func pauseBody() {}
    package func resumeBody() {}
}

/// Answers one request.
package final class WebResponder {
    /// Nil after the request was answered.
    private var carrier: (any WebCarrier)?
    /// Headers that are put before those of the answer.
    package var headers: [WebHeader] = []

    package init(_ carrier: any WebCarrier) { self.carrier = carrier }

    package var account: ClientAccount? { carrier?.account }
    package var host: (any SessionHost)? { carrier?.host }

    /// Answers the request. Does nothing if the client has disconnected.
    package func respond(_ response: WebResponse) {
        let carrier = take()
        guard !headers.isEmpty else { return carrier.respond(response) }
        carrier.respond(addingHeaders(response))
    }

    /// Answers with a body that `source` produces piece by piece, until it is complete or the client has
    /// disconnected. If the client has disconnected already, `source` is closed during this call.
    package func stream(_ head: WebResponse, _ source: any WebStreamSource) -> WebStream {
        invariant(
            head.body.isEmpty, "A streamed answer was given a body, but its source provides the body.")
        let carrier = take()
        carrier.stream(addingHeaders(head), source)
        return WebStream(carrier)
    }

    /// Switches to another protocol after the headers of the answer. `receiver` gets all further input of the
    /// client, and `source` produces all further output. Returns nil if that is not possible; the request
    /// must then be answered in another way.
    package func upgrade(
        _ head: WebResponse, _ source: any WebStreamSource, _ receiver: any WebBodyReceiver
    ) -> WebStream? {
        guard let carrier, carrier.upgrade(addingHeaders(head), source, receiver) else { return nil }
        return WebStream(take())
    }

    /// Makes `observer` receive the events of the client until the answer begins.
    package func observe(_ observer: any WebClientObserver) { carrier?.observer = observer }

    /// Sends 102 (Processing), so that the client continues to wait. This may be used only for clients that
    /// are known to ignore interim answers.
    package func keepWaiting() { carrier?.keepWaiting() }

    /// Stops reading the body. This has an effect only before the answer.
    package func pauseBody() { carrier?.pauseBody() }

    /// Continues to read the body.
    package func resumeBody() { carrier?.resumeBody() }

    private func take() -> any WebCarrier {
        guard let carrier = carrier.take() else { fatalError("A request was answered twice.") }
        carrier.observer = nil
        return carrier
    }

    private func addingHeaders(_ response: WebResponse) -> WebResponse {
        var response = response
        response.headers = headers + response.headers
        return response
    }
}

/// An answer whose body is still being produced. Its methods do nothing after the connection is lost.
package final class WebStream {
    private weak var carrier: (any WebCarrier)?

    init(_ carrier: any WebCarrier) { self.carrier = carrier }

    package var host: (any SessionHost)? { carrier?.host }

    /// Makes the connection ask the source for more at the end of this pass.
    package func requestFlush() { carrier?.requestFlush() }

    /// Stops reading the body of the request beside the answer, if the protocol can, and continues it.
    package func pauseBody() { carrier?.pauseBody() }
    package func resumeBody() { carrier?.resumeBody() }

    /// Ends the answer after the bytes that were produced already.
    package func finish() { carrier?.finishStream() }

    /// Closes the connection at once.
    ///
    package func close() { carrier?.cut() }
}
