/// A limit that a client can reach, of which the operator is told. The raw value is its name in the log.
package enum ClientLimit: String, Sendable {
    case connections
    case openCalls = "open-calls"
    case concurrentStreams = "max-concurrent-streams"
    case unreadResponses = "unread-responses"
    case unfinishedRequests = "unfinished-requests"
    case stalledResponse = "stalled-response"
    case headers
    case frames

    /// What has happened, and what the server does about it.
    package var explanation: String {
        switch self {
        case .connections:
            "no file descriptor is left, and this address has the most connections. New ones wait. If most "
                + "of its own are idle, those are closed. Look for a leak there, or raise LimitNOFILE or "
                + "ulimit -n"
        case .openCalls: "it leaves too many calls open, and is asked to use a new connection"
        case .concurrentStreams: "its further calls wait until it ends one of its open calls"
        case .unreadResponses: "it leaves too much unread, and is asked to use a new connection"
        case .unfinishedRequests:
            "it leaves too many requests unfinished, and is asked to use a new connection"
        case .stalledResponse: "it has stopped reading a large response, which is cancelled"
        case .headers: "the headers of a request are too large, so it is refused"
        case .frames: "it sends too many pings, resets or requests without reading, and is disconnected"
        }
    }
}
