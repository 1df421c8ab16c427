import DaemonConfiguration
import Testing

@testable import Server

@Suite struct ControlGroupTests {
    private static let version2 = "35 24 0:30 / /cg rw,nosuid shared:9 - cgroup2 cgroup2 rw,nsdelegate\n"

    private func group(_ groups: String, _ mounts: String, _ files: [String: String]) -> ControlGroup {
        ControlGroup { ["/proc/self/cgroup": groups, "/proc/self/mountinfo": mounts][$0] ?? files[$0] }
    }

    @Test func `the lowest limit on the way to the root counts`() {
        let found = group(
            "0::/pod/etcd\n", Self.version2,
            [
                "/cg/pod/etcd/cpu.max": "max 100000\n", "/cg/pod/cpu.max": "150000 100000\n",
                "/cg/pod/etcd/memory.max": "536870912\n", "/cg/pod/memory.max": "1073741824\n",
                "/cg/pod/etcd/memory.high": "max\n", "/cg/other/memory.max": "1\n",
            ])
        #expect(found.processors == 2 && found.memoryBytes == 512 << 20)
        #expect(ServerConfiguration().inflightBytes(in: found) == 32 << 20)
    }

    @Test func `version 1 is read where a container has mounted its own group`() {
        let found = group(
            "4:cpu,cpuacct:/docker/x\n3:cpuset:/docker/x\n2:memory:/docker/x\n",
            "1 1 0:1 /docker/x /cg/cpu ro - cgroup cgroup rw,cpu,cpuacct\n"
                + "2 1 0:2 /docker/x /cg/memory ro - cgroup cgroup rw,memory\n",
            [
                "/cg/cpu/cpu.cfs_quota_us": "50000\n", "/cg/cpu/cpu.cfs_period_us": "100000\n",
                "/cg/memory/memory.limit_in_bytes": "9223372036854771712\n",
            ])
        #expect(found.processors == 1 && found.memoryBytes == nil)
    }

    @Test(arguments: ["", "max 100000", "-1 100000", "100000 0", "words"])
    func `what sets no limit or cannot be understood leaves the defaults`(text: String) {
        let found = group("0::/\nnonsense\n", "short\n" + Self.version2, ["/cg/cpu.max": text])
        #expect(found.memoryBytes == nil && found.processors == nil)
        #expect(ServerConfiguration().inflightBytes(in: found) == 64 << 20)
    }

    @Test func `version 1 tells the limit of a group that the container does not see`() {
        let found = group(
            "2:memory:/pod/x\n", "2 1 0:2 /pod/x /cg/memory ro - cgroup cgroup rw,memory\n",
            [
                "/cg/memory/memory.limit_in_bytes": "9223372036854771712\n",
                "/cg/memory/memory.stat": "cache 4096\nhierarchical_memory_limit 134217728\n",
            ])
        #expect(found.memoryBytes == 128 << 20)
    }
}
