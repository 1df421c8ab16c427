import Glibc

/// Reports the state of the service to systemd (`Type=notify`). Source: sd_notify(3).
package enum ServiceNotifier {
    package enum Outcome: Sendable, Equatable {
        case sent
        /// `$NOTIFY_SOCKET` is not set.
        case notAsked
        /// Sending has failed with this errno. As in etcd that is only logged.
        case failed(Int32)
    }

    /// Sends `READY=1` to the given socket. A name that begins with `@` is abstract.
    package static func ready(socket name: String?) -> Outcome { send("READY=1", to: name) }

    /// Sends `STOPPING=1`.
    package static func stopping(socket name: String?) -> Outcome { send("STOPPING=1", to: name) }

    /// Sets the line that `systemctl status` shows. An empty one removes it.
    package static func status(_ line: String, socket name: String?) -> Outcome {
        send("STATUS=" + line.filter { !$0.isNewline }, to: name)
    }

    /// Says that the start is still under way, and extends the time limit for it by `seconds` from now.
    package static func starting(socket name: String?, for seconds: Int) -> Outcome {
        send("EXTEND_TIMEOUT_USEC=\(seconds * 1_000_000)", to: name)
    }

    private static func send(_ state: String, to name: String?) -> Outcome {
        guard let name, !name.isEmpty else { return .notAsked }
        guard name.hasPrefix("/") || name.hasPrefix("@") else { return .failed(EINVAL) }
        guard let socket = UnixDatagram.connect(to: name) else { return .failed(errno) }
        defer { close(socket) }
        let bytes = Array(state.utf8)
        let count = unsafe bytes.withUnsafeBytes { buffer in
            unsafe Glibc.send(socket, buffer.baseAddress, buffer.count, Int32(MSG_NOSIGNAL))
        }
        return count == bytes.count ? .sent : .failed(errno)
    }
}
