import CPlatform

/// The numbers of threads that suit the machine.
enum Processors {
    /// More event loops would not help, because the apply thread is the bottleneck then.
    private static let loopsMax = 4

    /// The processors that this process may run on, or fewer if its CPU quota keeps only so many busy.
    static let count = min(Int(platform_processor_count()), ControlGroup.own.processors ?? .max)

    /// One event loop for each processor that this process may use, and at most four.
    static let loopCount = max(1, min(loopsMax, count))

    /// One bcrypt thread for every second processor, and at most four, so that logins leave time for other
    /// requests.
    static let passwordThreads = max(1, min(4, count / 2))
}
