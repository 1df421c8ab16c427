import Glibc
import Net
import Telemetry

/// Tells systemd that the start is still under way while the files of the member are read. Converting or
/// rebuilding a large database takes longer than the 90 s that a service usually gets. So may a stop that
/// waits for the quorum, whose limit the same notice extends.
final class StartNotice {
    /// The seconds between two notices, and the seconds by which each extends the time limit.
    private static let (interval, notice): (Int32, Int) = (10, 60)

    private var thread: Thread?
    /// The ends of a pipe. Closing the writing end stops the thread.
    private var ends: [Int32] = [-1, -1]

    /// Without a socket nothing is sent.
    init(socket: String?) throws(NetError) {
        guard let socket, !socket.isEmpty else { return }
        guard unsafe pipe(&ends) == 0 else { throw .system(call: "pipe", errno: errno) }
        let end = ends[0]
        thread = try Thread(name: "start-notice") {
            var descriptor = pollfd(fd: end, events: Int16(POLLIN), revents: 0)
            repeat {
                _ = ServiceNotifier.starting(socket: socket, for: Self.notice)
            } while unsafe poll(&descriptor, 1, Self.interval * 1000) == 0
        }
    }

    /// Stops the notices. Has to be called once; nothing is sent after it returns.
    func end() {
        guard let thread = thread.take() else { return }
        close(ends[1])
        thread.join()
        close(ends[0])
    }
}
