import DaemonConfiguration

/// The limits that the control groups of this process set, in version 1 or 2 (cgroups(7)). The limit of a
/// group holds for all groups below it, so the lowest one on the way to the root counts.
struct ControlGroup: Equatable {
    /// As of the start of the member.
    static let own = present

    /// The limits of a running container can be changed.
    static var present: ControlGroup { ControlGroup { try? StartInputs.systemFile($0) } }

    /// The number of processors that the CPU quota keeps busy, rounded up; nil without a quota.
    private(set) var processors: Int?
    /// Nil without a limit.
    private(set) var memoryBytes: Int?

    /// `read` returns the text of a file, or nil. What is missing or cannot be understood sets no limit.
    init(read: (String) -> String?) {
        let (groups, mounts) = (read("/proc/self/cgroup") ?? "", read("/proc/self/mountinfo") ?? "")
        func numbers(_ folder: String, _ files: String...) -> [Int] {
            files.flatMap { (read("\(folder)/\($0)") ?? "").split(whereSeparator: \.isWhitespace) }
                .compactMap { Int($0) }.filter { $0 > 0 }
        }
        processors = Self.folders(of: "cpu", groups, mounts).compactMap { folder in
            let quota = numbers(folder, "cpu.max", "cpu.cfs_quota_us", "cpu.cfs_period_us")
            return quota.count == 2 ? (quota[0] - 1) / quota[1] + 1 : nil
        }.min()
        // A container does not see the groups above its own, whose limit version 1 tells in this line.
        func inherited(_ folder: String) -> [Int] {
            (read(folder + "/memory.stat") ?? "").split(separator: "\n").map { $0.split(separator: " ") }
                .filter { $0.first == "hierarchical_memory_limit" }.compactMap { $0.last.flatMap { Int($0) } }
        }
        // Version 1 writes "no limit" as a number near 2^63.
        memoryBytes = Self.folders(of: "memory", groups, mounts)
            .flatMap { numbers($0, "memory.max", "memory.high", "memory.limit_in_bytes") + inherited($0) }
            .filter { $0 < 1 << 60 }.min()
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
