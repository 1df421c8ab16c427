import CPlatform
import Glibc
import Synchronization

/// Turns SIGBUS and SIGSEGV at an address in the map of one database into a report of damage.
///
/// The interrupted thread may hold any lock. So the handler only reads atomics and writes to a pipe, and a
/// thread of its own makes the report.
enum MapFaults {
    private static let watch = Mutex<DamageWatch?>(nil)
    private static let mapStart = Atomic<UInt>(0)
    private static let mapEnd = Atomic<UInt>(0)
    private static let readingEnd = Atomic<Int32>(-1)
    private static let writingEnd = Atomic<Int32>(-1)

    /// Without a pipe or a thread such a fault ends the process, and the next start finds the damage.
    static func report(in generation: Generation) {
        watch.withLock { $0 = generation.watch }
        follow(generation)
        var (ends, thread): ([Int32], UInt64) = ([-1, -1], 0)
        guard unsafe pipe(&ends) == 0 else { return }
        for end in ends { _ = fcntl(end, F_SETFD, FD_CLOEXEC) }
        readingEnd.store(ends[0], ordering: .releasing)
        writingEnd.store(ends[1], ordering: .releasing)
        let result = unsafe platform_thread_start("map-faults", { _ in MapFaults.awaitFault() }, nil, &thread)
        guard result == 0 else { return }
        platform_thread_detach(thread)
        var action = sigaction()
        action.sa_flags = SA_SIGINFO | SA_ONSTACK
        unsafe action.__sigaction_handler.sa_sigaction = { number, information, context in
            let address = unsafe UInt(bitPattern: information?.pointee._sifields._sigfault.si_addr)
            MapFaults.stopIfInMap(address)
            unsafe platform_crash(number, information, context)
        }
        for number in [SIGBUS, SIGSEGV] { unsafe sigaction(number, &action, nil) }
    }

    /// Has to be called when a database goes on with another file.
    static func follow(_ generation: Generation) {
        guard watch.withLock({ $0 === generation.watch }) else { return }
        mapEnd.store(0, ordering: .releasing)
        mapStart.store(generation.map.lowerBound, ordering: .releasing)
        mapEnd.store(generation.map.upperBound, ordering: .releasing)
    }

    private static func stopIfInMap(_ address: UInt) {
        let start = mapStart.load(ordering: .acquiring)
        if start <= address, address < mapEnd.load(ordering: .acquiring) {
            var offset = Int(address - start)
            if unsafe write(writingEnd.load(ordering: .acquiring), &offset, MemoryLayout<Int>.size) > 0 {
                while true { pause() }
            }
        }
    }

    private static func awaitFault() -> Never {
        let descriptor = readingEnd.load(ordering: .acquiring)
        var offset = 0
        while unsafe read(descriptor, &offset, MemoryLayout<Int>.size) < 0, errno == EINTR {}
        _ = watch.withLock { $0 }?.report(offset: offset)
        abort()
    }
}
