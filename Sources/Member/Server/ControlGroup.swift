import DaemonConfiguration
import Wire

/// The limits that the control groups of this process set, in version 1 or 2 (cgroups(7)). The limit of a
/// group holds for all groups below it, so the lowest one on the way to the root counts.
struct ControlGroup {
    /// As of the start of the member.
    static let own = ControlGroup { try? StartInputs.systemFile($0) }

    /// The number of processors that the CPU quota keeps busy, rounded up; nil without a quota.
    private(set) var processors: Int?
    /// Nil without a limit.
    private(set) var memoryBytes: Int?
    private let memoryFolders: [String]

    /// The limits of a running container can be changed.
    var presentMemoryBytes: Int? { memoryLimit { try? StartInputs.systemFile($0) } }

    /// `read` returns the text of a file, or nil. What is missing or cannot be understood sets no limit.
    init(read: (String) -> String?) {
        let (groups, mounts) = (read("/proc/self/cgroup") ?? "", read("/proc/self/mountinfo") ?? "")
        processors = Self.folders(of: "cpu", groups, mounts).compactMap { folder in
            let quota = Self.numbers(
                in: folder, "cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us", read: read)
            return quota.count == 2 ? (quota[0] - 1) / quota[1] + 1 : nil
        }.min()
        memoryFolders = Self.folders(of: "memory", groups, mounts)
        memoryBytes = memoryLimit(read: read)
    }

    private func memoryLimit(read: (String) -> String?) -> Int? {
        var limits = memoryFolders.flatMap {
            Self.numbers(in: $0, "memory.max", "memory.high", "memory.limit_in_bytes", read: read)
        }
        // A container does not see the groups above its own, whose limit version 1 tells in this line.
        for line in memoryFolders.last.flatMap({ read($0 + "/memory.stat") })?.parts(between: "\n") ?? []
        where line.hasPrefix("hierarchical_memory_limit ") {
            limits += line.parts(between: " ").compactMap { Int($0) }
        }
        // Version 1 writes "no limit" as a number near 2^63.
        return limits.filter { $0 < 1 << 60 }.min()
    }

    private static func numbers(in folder: String, _ files: String..., read: (String) -> String?) -> [Int] {
        files.flatMap { (read("\(folder)/\($0)") ?? "").parts(between: " ", "\n") }
            .compactMap { Int($0) }.filter { $0 > 0 }
    }

    /// The folders of the process's group and of the visible groups above it, for one controller.
    private static func folders(of controller: Substring, _ groups: String, _ mounts: String) -> [String] {
        groups.split(separator: "\n").flatMap { line -> [String] in
            // ID:CONTROLLERS:PATH, without controllers in version 2.
            let group = line.split(separator: ":", maxSplits: 2, omittingEmptySubsequences: false)
            guard group.count == 3, group[1].isEmpty || group[1].split(separator: ",").contains(controller)
            else { return [] }
            return mounts.split(separator: "\n").flatMap { line -> [String] in
                // The root is the fourth field and the mount point the fifth; the last three are the type,
                // the source and the options.
                let mount = line.split(separator: " ")
                guard mount.count >= 10, mount[mount.count - 3] == (group[1].isEmpty ? "cgroup2" : "cgroup"),
                    group[1].isEmpty || mount[mount.count - 1].split(separator: ",").contains(controller)
                else { return [] }
                let (root, path) = (mount[3].split(separator: "/"), group[2].split(separator: "/"))
                guard path.starts(with: root) else { return [] }
                let below = path.dropFirst(root.count)
                return (0...below.count).map { ([mount[4]] + below.prefix($0)).joined(separator: "/") }
            }
        }
    }
}
