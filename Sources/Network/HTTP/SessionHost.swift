import Net

/// The connection as a protocol session sees it. Tests and micro benchmarks implement it without a socket.
package protocol SessionHost: AnyObject {
    /// When the present pass of the event loop began.
    var now: MonotonicTime { get }
    /// Reads the clock, which is ahead of `now` by what the pass has taken so far.
    func readClock() -> MonotonicTime
    var peerDescription: String { get }
    /// The common name of the peer's certificate, if one was required.
    var peerCommonName: [UInt8]? { get }
    /// Whether the connection has TLS.
    var isSecure: Bool { get }
    func peerSecurity() -> PeerSecurity?
    /// The address of this end of the connection. Reading it is a system call.
    var localAddress: SocketAddress? { get }
    /// As `Connection.delivery`; nil without a socket.
    var delivery: (sent: Int, arrived: Int)? { get }
    /// Makes the connection call `produce` at the end of this pass. It does not call the session before that.
    func requestFlush()
    /// Stops reading from the peer until `resumeReading`.
    func pauseReading()
    func resumeReading()
    /// Makes the connection call the session's `tick` at this time, or earlier if an earlier time was asked
    /// for.
    func wake(at time: MonotonicTime)
    /// Closes the connection after all output is written.
    func closeWhenFlushed()
    /// Closes the connection at once.
    func close()
    /// Tells the operator that the client has reached a limit.
    func report(_ limit: ClientLimit)
}

extension SessionHost {
    package func report(_ limit: ClientLimit) {}
    package func readClock() -> MonotonicTime { now }
    package var peerCommonName: [UInt8]? { nil }
    package var isSecure: Bool { false }
    package func peerSecurity() -> PeerSecurity? { nil }
    package var localAddress: SocketAddress? { nil }
    package var delivery: (sent: Int, arrived: Int)? { nil }
}
