import Glibc
import Synchronization

/// The connected sockets of one event loop, so that another thread can end them when that loop hangs.
package final class LoopSockets: Sendable {
    /// A descriptor is removed before it is closed, so no number here belongs to anything else.
    private let descriptors = Mutex<Set<Int32>>([])

    package init() {}

    func add(_ descriptor: Int32) { descriptors.withLock { _ = $0.insert(descriptor) } }

    func remove(_ descriptor: Int32) { descriptors.withLock { _ = $0.remove(descriptor) } }

    /// Returns the number of connections that it has ended. The loop closes them when it goes on.
    package func disconnectAll() -> Int {
        descriptors.withLock { descriptors in
            for descriptor in descriptors { Self.disconnect(descriptor) }
            return exchange(&descriptors, with: []).count
        }
    }

    /// A reset is preferred, because it also drops the requests that were not read. Only TCP has one.
    private static func disconnect(_ descriptor: Int32) {
        var nowhere = sockaddr()
        nowhere.sa_family = sa_family_t(AF_UNSPEC)
        guard unsafe connect(descriptor, &nowhere, socklen_t(MemoryLayout<sockaddr>.size)) != 0 else {
            return
        }
        _ = shutdown(descriptor, Int32(SHUT_RDWR))
    }
}
