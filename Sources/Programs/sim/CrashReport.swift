import Glibc
import Synchronization

/// Names the seed when a precondition of the code under test ends the process, or a run does not end.
enum CrashReport {
    private static let current = Atomic<UInt64>(0)

    /// The process gets SIGPROF when the run has taken `patience` seconds of processor time.
    static func begin(_ seed: UInt64, patience: UInt32) {
        current.store(seed, ordering: .relaxed)
        var timer = itimerval(it_interval: timeval(), it_value: timeval(tv_sec: Int(patience), tv_usec: 0))
        unsafe setitimer(Int32(ITIMER_PROF.rawValue), &timer, nil)
    }

    static func install() {
        for signal in [SIGILL, SIGTRAP, SIGABRT, SIGSEGV, SIGBUS, SIGPROF] {
            Glibc.signal(signal) { number in
                CrashReport.say(number == SIGPROF ? "seed endless: " : "seed trapped: ")
                Glibc.signal(number, SIG_DFL)
                raise(number)
            }
        }
    }

    /// Only what a signal handler may do: no allocation, one write.
    private static func say(_ text: String) {
        unsafe withUnsafeTemporaryAllocation(byteCount: 64, alignment: 1) { buffer in
            var end = 64
            func put(_ byte: UInt8) {
                end -= 1
                unsafe buffer[end] = byte
            }
            put(UInt8(ascii: "\n"))
            var rest = current.load(ordering: .relaxed)
            repeat {
                put(UInt8(ascii: "0") + UInt8(rest % 10))
                rest /= 10
            } while rest > 0
            for byte in text.utf8.reversed() { put(byte) }
            unsafe write(2, buffer.baseAddress?.advanced(by: end), 64 - end)
        }
    }
}
