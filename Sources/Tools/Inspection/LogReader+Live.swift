import Glibc
import Journal

extension LogReader {
    /// A record that stays torn for this many pauses is not being written.
    private static let pausesMax = 20
    private static let pauseMilliseconds: Int32 = 50

    /// As `next`, for a WAL that a member may be writing. A record in the last segment that was read while it
    /// was written looks damaged, so it is read again. One that looks torn is given a second to be completed.
    mutating func nextSettled() throws(JournalError) -> LogRecord? {
        var pauses = 0
        while true {
            do throws(JournalError) { return try next() } catch {
                guard segment == segments.count - 1, pauses < (error.isTorn ? Self.pausesMax : 1) else {
                    throw error
                }
                _ = poll(nil, 0, error.isTorn ? Self.pauseMilliseconds : 1)
                pauses += 1
                _ = try lookAgain()
            }
        }
    }
}
