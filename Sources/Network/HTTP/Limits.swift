import Net

/// The limits of a server's connections, and what happens at each.
package struct HTTPLimits: Sendable {
    /// The size of a message. A larger one is refused with code 8 and the text of grpc-go before its bytes
    /// are stored.
    package var messageBytesMax = 2 * 1024 * 1024
    /// SETTINGS_MAX_CONCURRENT_STREAMS (flag max-concurrent-streams). Further streams are refused.
    package var concurrentStreamsMax: UInt32 = .max
    /// The number of open calls of one connection, even if --max-concurrent-streams allows more (etcd's
    /// default is 2^32-1). Further ones get REFUSED_STREAM, and GOAWAY sends them to a new connection.
    package var openCallsMax = 100_000
    /// The shortest time between two pings of a client (flag grpc-keepalive-min-time). An earlier ping counts
    /// as a strike.
    package var keepaliveMinTime: Duration = .seconds(5)
    /// The time without input after which the server sends a ping (flag grpc-keepalive-interval). With zero
    /// it sends none.
    package var keepaliveInterval: Duration = .seconds(7200)
    /// The time without an answer to that ping after which the connection is closed (flag
    /// grpc-keepalive-timeout). With zero no ping is sent.
    package var keepaliveTimeout: Duration = .seconds(20)
    /// If true, a client sends pings even without an open call. Most servers count those as strikes.
    package var pingsWithoutCalls = false
    /// The number of strikes after which a client gets ENHANCE_YOUR_CALM. It is 2 in grpc-go.
    package var pingStrikesMax = 2
    /// The time in which a client must have sent its HTTP/2 preface and SETTINGS, or an HTTP/1.1 request or
    /// its next 16 KiB. After it the connection is closed.
    package var handshakeTimeout: Duration = .seconds(10)
    /// The time after which an HTTP/1.1 connection without a request is closed.
    package var idleTimeout: Duration = .seconds(300)
    /// The time for which a client may read nothing of a message source. After it the stream is reset with
    /// CANCEL, because the source keeps pages of the database.
    package var stallTimeout: Duration = .seconds(60)
    /// If the answer of a call is written later than this after its headers came, the application is told
    /// (`GRPCApplication.sent`).
    package var slowAnswerTime: Duration {
        get { .nanoseconds(slowAnswerNanoseconds) }
        set { slowAnswerNanoseconds = newValue.saturatedNanoseconds }
    }
    private(set) var slowAnswerNanoseconds = Int64.max
    /// The time for which a client may continue to send a request that was answered already. After it the
    /// stream is reset.
    package var readOnTime: Duration = .seconds(2)
    /// `GRPCHandler.drained` is called when the queue of a call falls below this size.
    package var lowWaterBytes = 64 * 1024
    /// The same for calls from within the process.
    static let innerLowWaterBytes = 64 * 1024
    /// The bytes of incoming messages of one connection that are unfinished or wait for their handler. The
    /// call that exceeds it gets code 8. It must be at least `messageBytesMax`, so that a single call fits.
    package var partialBytesMax = 64 * 1024 * 1024
    /// The unsent bytes of the answers of one connection, without message sources. While there are more, new
    /// calls wait. After `stallTimeout` they are sent to a new connection.
    package var unsentBytesMax = 64 * 1024 * 1024
    /// The unread answers to the requests of one stream (`GRPCCall.hasTooMuchUnread`). After more its next
    /// request waits.
    static let unreadAnswerBytesMax = 8 * 1024 * 1024
    /// The size of the headers of one request, as HPACK counts it: names, values and 32 bytes for each field.
    /// A stream that exceeds it is reset.
    package var headerListBytesMax = 65_535
    /// The initial flow-control window for received bytes, of each stream and of the connection.
    package var windowBytes: Int32 = 1024 * 1024
    /// How many times as large the window of a far connection may become (`ReceiveWindow`).
    package var windowFactorMax = 16
    /// The same for its streams. A stream that is not read holds a window of memory, so by default that is
    /// just enough for the largest request.
    package var streamWindowFactorMax = 2
    /// The number of streams that a client may reset right after their headers, or cause to be reset, at once
    /// and per second. After more the connection ends with GOAWAY.
    package var resetsBurst: UInt64 = 2000
    package var resetsPerSecond: UInt64 = 500
    /// The number of CONTINUATION frames of one header block. After more the connection ends with GOAWAY.
    package var continuationsMax = 8
    /// The number of values in one SETTINGS frame. After more the connection ends with GOAWAY.
    package var settingsMax = 32
    /// The number of unsent acknowledgements of SETTINGS and PING. After more the connection ends with
    /// GOAWAY, because the client sends requests and does not read.
    package var unsentAcknowledgementsMax = 1000
    /// The bytes of unsent answers to requests that became no calls. After more the connection is closed. The
    /// requests that one pass can read cause less.
    package var unsentRefusalBytesMax = 4 * 1024 * 1024
    /// The size of the request line and headers of an HTTP/1.1 request. A larger one is answered with 431.
    package var webHeaderBytesMax = 64 * 1024
    /// The size of the body of an HTTP/1.1 request. A larger one is answered with 413.
    package var webBodyBytesMax = 4 * 1024 * 1024

    package init() {}
}
