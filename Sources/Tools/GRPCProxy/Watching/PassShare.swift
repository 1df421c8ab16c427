import Net

/// The work that the watches of one connection have caused in the present pass of the loop.
final class PassShare {
    /// In bytes that could be copied in the same time: some 16,000 small messages.
    static let workMax = 8 << 20
    private static let messageWork = 384

    private var pass = MonotonicTime(nanoseconds: 0)
    private var work = 0

    /// Counts one message. A pass is known by the time at which it began.
    func spend(onCopying bytes: Int, in pass: MonotonicTime) {
        if pass != self.pass { (self.pass, work) = (pass, 0) }
        work += Self.messageWork + bytes
    }

    func isSpent(in pass: MonotonicTime) -> Bool { work >= Self.workMax && pass == self.pass }
}
