import CPlatform
import Glibc

/// A file whose code is part of this process, and where it lies in memory.
struct ProgramFile {
    let start: UInt64
    let end: UInt64
    /// Of `start`, in the file.
    let offset: UInt64
    let path: String

    /// All of them, in the order of their addresses. Source: proc(5), /proc/pid/maps.
    static func all() -> [ProgramFile] {
        contents("/proc/self/maps").split(separator: "\n").compactMap { line in
            let parts = line.split(separator: " ", maxSplits: 5, omittingEmptySubsequences: true)
            guard parts.count == 6, parts[1].contains("x"), parts[5].contains("/") else { return nil }
            let range = parts[0].split(separator: "-").compactMap { UInt64($0, radix: 16) }
            guard range.count == 2, let offset = UInt64(parts[2], radix: 16) else { return nil }
            let path = parts[5].drop { $0 == " " }
            return ProgramFile(start: range[0], end: range[1], offset: offset, path: String(path))
        }
    }

    private static func contents(_ path: String) -> String {
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { return "" }
        defer { close(descriptor) }
        var bytes: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 65_536)
        while true {
            // At most the buffer's size.
            let count = unsafe read(descriptor, &piece, piece.count)
            if count <= 0 { return String(decoding: bytes, as: UTF8.self) }
            bytes += piece[..<count]
        }
    }

    /// The functions at these addresses, as far as the file names them.
    func functions(at addresses: [UInt64]) -> [UInt64: String] {
        let sorted = addresses.sorted()
        let names = Names(count: sorted.count)
        // The object outlives the call, which calls back on this thread and keeps nothing.
        unsafe platform_find_functions(
            path, sorted.map { $0 - start + offset }, sorted.count, Unmanaged.passUnretained(names).toOpaque()
        ) { context, index, name in
            guard let context = unsafe context, let name = unsafe name else { return }
            let names = unsafe Unmanaged<Names>.fromOpaque(context).takeUnretainedValue()
            names.found[index] = unsafe ProgramFile.readable(name)
        }
        var functions: [UInt64: String] = [:]
        for (address, name) in zip(sorted, names.found) where name != nil { functions[address] = name }
        return functions
    }

    private final class Names {
        var found: [String?]
        init(count: Int) { found = Array(repeating: nil, count: count) }
    }

    private static func readable(_ name: UnsafePointer<CChar>) -> String {
        // Of a name of Swift's it makes memory that is ours to free.
        guard let text = unsafe swift_demangle(name, strlen(name), nil, nil, 0) else {
            return unsafe String(cString: name)
        }
        defer { unsafe free(text) }
        return unsafe String(cString: text)
    }
}
