import Net

/// Finds out whether a client reads an answer, from the bytes that leave the buffer of its socket.
final class SocketProgress {
    /// Answers to pings do not reach this.
    private static let stepBytes = 4096

    /// When the last step of bytes was found to have arrived.
    private(set) var time: MonotonicTime?
    private var arrived: Int
    /// The place in the output of the connection up to which bytes count.
    private var end = 0
    private var queuedBytes: Int?

    init(arrived: Int) { self.arrived = arrived }

    /// `queuedBytes` is given while the window of the stream is closed. While that number stays the same,
    /// further output belongs to other streams, and shows nothing about this one.
    func update(_ delivery: (sent: Int, arrived: Int), queuedBytes: Int?, now: MonotonicTime) {
        if queuedBytes == nil || queuedBytes != self.queuedBytes { end = delivery.sent }
        self.queuedBytes = queuedBytes
        let reached = min(delivery.arrived, end)
        if reached - arrived >= Self.stepBytes { (arrived, time) = (reached, now) }
    }
}
