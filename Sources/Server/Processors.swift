import CPlatform

/// The numbers of threads that suit the machine.
enum Processors {
    /// More event loops would not help, because the apply thread is the bottleneck then.
    private static let loopsMax = 4

    /// One event loop for each processor that this process may use, and at most four.
    static let loopCount = max(1, min(loopsMax, Int(platform_processor_count())))

    /// One bcrypt thread for every second processor, and at most four, so that logins leave time for other
    /// requests.
    static let passwordThreads = max(1, min(4, Int(platform_processor_count()) / 2))
}
