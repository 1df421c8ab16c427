import Glibc
import Wire

/// `process_*`, `os_fd_*`, and the nearest equivalents of the `go_*` metrics on etcd's dashboards. They are
/// read from `/proc` when the metrics are read. Source: proc(5).
package enum ProcessMetrics {
    package static func register(in r: MetricsRegistry) {
        r.sampled("process_cpu_seconds_total", "CPU time used, in seconds.", kind: "counter") {
            ProcessStatus.read().map { Double($0.cpuTicks) / ProcessStatus.ticksPerSecond }
        }
        r.sampled("process_resident_memory_bytes", "Memory in use, in bytes.", kind: "gauge") {
            ProcessStatus.read().map { Double($0.residentPages) * Double(getpagesize()) }
        }
        r.sampled("process_virtual_memory_bytes", "Address space in use, in bytes.", kind: "gauge") {
            ProcessStatus.read().map { Double($0.virtualBytes) }
        }
        r.sampled("process_virtual_memory_max_bytes", "Limit of the address space.", kind: "gauge") {
            limit(RLIMIT_AS.rawValue)
        }
        r.sampled("process_start_time_seconds", "When the process began, in Unix time.", kind: "gauge") {
            guard let status = ProcessStatus.read(), let boot = ProcessStatus.bootTime else { return nil }
            return boot + Double(status.startTicks) / ProcessStatus.ticksPerSecond
        }
        for name in ["process_open_fds", "os_fd_used"] {
            r.sampled(name, "File descriptors in use.", kind: "gauge") {
                openDescriptors().map(Double.init)
            }
        }
        for name in ["process_max_fds", "os_fd_limit"] {
            r.sampled(name, "Limit of file descriptors.", kind: "gauge") { limit(RLIMIT_NOFILE.rawValue) }
        }
        r.sampled(
            "process_network_receive_bytes_total", "Bytes that this host received by IP.", kind: "counter"
        ) {
            NetworkBytes.read().map { Double($0.received) }
        }
        r.sampled("process_network_transmit_bytes_total", "Bytes that this host sent by IP.", kind: "counter")
        {
            NetworkBytes.read().map { Double($0.sent) }
        }
        registerForGoPanels(in: r)
    }

    /// This server has no goroutines and no garbage-collected heap. Its threads and its anonymous memory are
    /// shown instead.
    private static func registerForGoPanels(in r: MetricsRegistry) {
        for name in ["go_threads", "go_goroutines"] {
            r.sampled(name, "Threads of the process.", kind: "gauge") {
                ProcessStatus.read().map { Double($0.threads) }
            }
        }
        let memory = ["alloc_bytes", "heap_alloc_bytes", "heap_inuse_bytes", "heap_sys_bytes", "sys_bytes"]
        for name in memory {
            r.sampled("go_memstats_" + name, "Memory in use that no file backs, in bytes.", kind: "gauge") {
                ProcessStatus.anonymousPages().map { Double($0) * Double(getpagesize()) }
            }
        }
    }

    /// The soft limit of open descriptors (`ulimit -n`). /debug/vars shows it, too.
    package static var descriptorLimit: Int {
        Int(min(limit(RLIMIT_NOFILE.rawValue) ?? 0, Double(Int32.max)))
    }

    private static func limit(_ resource: UInt32) -> Double? {
        var value = rlimit()
        guard unsafe getrlimit(__rlimit_resource_t(resource), &value) == 0 else { return nil }
        return value.rlim_cur == rlim_t.max ? Double(UInt64.max) : Double(value.rlim_cur)
    }

    /// The number of entries in `/proc/self/fd`, without the one that the listing itself opens.
    private static func openDescriptors() -> Int? {
        guard let directory = unsafe opendir("/proc/self/fd") else { return nil }
        defer { unsafe closedir(directory) }
        var count = 0
        while let entry = unsafe readdir(directory) {
            if unsafe entry.pointee.d_name.0 != 0x2e { count += 1 }
        }
        return count - 1
    }
}

/// The fields of `/proc/self/stat` that are shown.
struct ProcessStatus: Equatable {
    var cpuTicks: UInt64
    var threads: UInt64
    var startTicks: UInt64
    var virtualBytes: UInt64
    var residentPages: UInt64

    static let ticksPerSecond = Double(sysconf(Int32(_SC_CLK_TCK)))

    static func read() -> ProcessStatus? { text(of: "/proc/self/stat").flatMap(parse) }

    /// The fields are counted after the last `)`, because the name of the command may contain any character.
    static func parse(_ text: String) -> ProcessStatus? {
        guard let end = text.utf8.lastIndex(of: UInt8(ascii: ")")) else { return nil }
        let fields = text[text.utf8.index(after: end)...].parts(between: " ", "\n")
        // The first field after the name is field 3 of proc(5).
        guard fields.count > 21, let user = UInt64(fields[11]), let system = UInt64(fields[12]),
            let threads = UInt64(fields[17]), let start = UInt64(fields[19]), let bytes = UInt64(fields[20]),
            let pages = UInt64(fields[21])
        else { return nil }
        return ProcessStatus(
            cpuTicks: user + system, threads: threads, startTicks: start, virtualBytes: bytes,
            residentPages: pages)
    }

    /// The number of resident pages that belong to no file: not to the program and not to the database.
    static func anonymousPages() -> UInt64? {
        guard let text = text(of: "/proc/self/statm") else { return nil }
        let fields = text.parts(between: " ")
        guard fields.count > 2, let resident = UInt64(fields[1]), let shared = UInt64(fields[2]) else {
            return nil
        }
        return resident - min(resident, shared)
    }

    /// The time at which the machine was started, in seconds since 1970.
    static let bootTime: Double? = {
        guard let text = text(of: "/proc/stat") else { return nil }
        for line in text.parts(between: "\n") where line.hasPrefix("btime ") {
            return Double(line.dropFirst(6))
        }
        return nil
    }()

    fileprivate static func text(of path: String) -> String? {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return nil }
        defer { close(descriptor) }
        var bytes: [UInt8] = []
        var chunk = [UInt8](repeating: 0, count: 16_384)
        while true {
            let count = unsafe chunk.withUnsafeMutableBytes { buffer in
                unsafe Glibc.read(descriptor, buffer.baseAddress, buffer.count)
            }
            if count <= 0 { break }
            bytes.append(contentsOf: chunk[..<count])
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}

/// The bytes of all IP packets of the network namespace that the process is in.
struct NetworkBytes: Equatable {
    var received: UInt64
    var sent: UInt64

    static func read() -> NetworkBytes? { ProcessStatus.text(of: "/proc/self/net/netstat").flatMap(parse) }

    /// Each group has a line of names and, behind it, one of values.
    static func parse(_ text: String) -> NetworkBytes? {
        let lines = text.parts(between: "\n").filter { $0.hasPrefix("IpExt:") }
        guard lines.count == 2 else { return nil }
        let names = lines[0].parts(between: " "), values = lines[1].parts(between: " ")
        func value(_ name: String) -> UInt64? {
            names.firstIndex { $0 == name }.flatMap { $0 < values.count ? UInt64(values[$0]) : nil }
        }
        guard let received = value("InOctets"), let sent = value("OutOctets") else { return nil }
        return NetworkBytes(received: received, sent: sent)
    }
}
