import DaemonConfiguration
import Glibc
import Pacing
import Wire

/// How much memory the machine and the control group leave to the pages of the database.
enum DatabaseMemory {
    /// The bytes that the database may take now, those that it has included. A quarter is left for
    /// requests, and for the files of other programs.
    static func room(
        locksPages: Bool, limit: Int? = ControlGroup.own.presentMemoryBytes,
        installed: Int = sysconf(Int32(_SC_PHYS_PAGES)) &* Int(getpagesize()),
        read: (String) -> String? = { try? StartInputs.systemFile($0) }
    ) -> Int {
        let lines = ["/proc/meminfo", "/proc/self/status"].flatMap { (read($0) ?? "").parts(between: "\n") }
        func bytes(_ name: String) -> Int? { Self.bytes(name, in: lines) }
        // Linux has had MemAvailable since 3.14. It counts the page cache, but no locked page.
        let available = bytes("MemAvailable") ?? bytes("MemFree").map { $0 + (bytes("Cached") ?? 0) }
        let (own, locked) = (bytes("RssAnon") ?? 0, locksPages ? bytes("RssFile") ?? 0 : 0)
        // systemd's ProcSubset=pid hides /proc/meminfo, and with it what other programs take.
        let ofMachine = available.map { $0 + locked } ?? max(0, installed) - own
        let ofGroup = (limit ?? .max) - own
        return max(0, min(ofMachine, ofGroup)) / 4 * 3
    }

    /// The most that --memory-mlock may hold now. The kernel cannot take locked pages for a process that
    /// grows, and kills it at the limit of its control group.
    static func lockedSizeMax(
        limit: Int? = ControlGroup.own.presentMemoryBytes,
        read: (String) -> String? = { try? StartInputs.systemFile($0) }
    ) -> PackedSize {
        guard let limit else { return PackedSize(Int.max) }
        let own = bytes("RssAnon", in: (read("/proc/self/status") ?? "").parts(between: "\n")) ?? 0
        return PackedSize(max(0, limit - own - MemoryBudget(limit: limit).burstSize))
    }

    private static func bytes(_ name: String, in lines: [String]) -> Int? {
        let start = name + ":"
        let words = lines.first { $0.hasPrefix(start) }?.parts(between: " ", "\t")
        return words?.dropFirst().first.flatMap { Int($0) }.map { $0 << 10 }
    }
}
