import Glibc

/// The lines of /etc/hosts. Source: Go net/hosts.go.
struct HostsFile {
    private let lines: [(address: String, names: [String])]

    static var system: HostsFile { HostsFile(contents(of: "/etc/hosts")) }

    init(_ text: [UInt8]) {
        lines = words(of: text).map { line in
            (line[0], line.dropFirst().map { $0.hasSuffix(".") ? String($0.dropLast()) : $0 })
        }
    }

    /// The addresses of all lines that have the name, in any case and with or without the final dot.
    func addresses(of name: String) -> [String] {
        let wanted = (name.hasSuffix(".") ? String(name.dropLast()) : name).lowercased()
        return lines.filter { $0.names.contains { $0.lowercased() == wanted } }.map(\.address)
            .filter { SocketAddress(literal: String($0.prefix { $0 != "%" })) != nil }
    }

    func names(of address: SocketAddress) -> [String] {
        lines.filter { SocketAddress(literal: $0.address)?.host == address.host }.flatMap(\.names)
    }
}

/// The domains in which a name is looked for, by /etc/resolv.conf. Source: Go net/dnsconfig_unix.go.
struct SearchList {
    private var domains: [String]
    /// A name with fewer dots is looked for in the domains first.
    private var dots = 1

    static var system: SearchList {
        var name = [CChar](repeating: 0, count: 256)
        _ = unsafe gethostname(&name, name.count - 1)
        let host = String(decoding: name.prefix { $0 != 0 }.map { UInt8(bitPattern: $0) }, as: UTF8.self)
        return SearchList(contents(of: "/etc/resolv.conf"), hostName: host)
    }

    /// Without a `search` or `domain` line, the domain is that of the machine's name.
    init(_ text: [UInt8], hostName: String) {
        domains = hostName.split(separator: ".", maxSplits: 1).dropFirst().map(String.init)
        for line in words(of: text) {
            switch line[0] {
            case "search": domains = line.dropFirst().filter { $0 != "." }
            case "domain": domains = Array(line.dropFirst().prefix(1))
            case "options":
                for option in line where option.hasPrefix("ndots:") {
                    dots = min(Int(option.dropFirst(6)) ?? 0, 15)
                }
            default: break
            }
        }
    }

    /// The names to ask for, in order, each with its final dot.
    func candidates(for name: String) -> [String] {
        if name.hasSuffix(".") { return [name] }
        let searched = domains.map { "\(name).\($0)\($0.hasSuffix(".") ? "" : ".")" }
        return name.count { $0 == "." } >= dots ? [name + "."] + searched : searched + [name + "."]
    }
}

/// The words of each line that has any before its comment.
private func words(of text: [UInt8]) -> [[String]] {
    text.split(separator: UInt8(ascii: "\n")).map { line in
        line.prefix { $0 != UInt8(ascii: "#") }.split { $0 <= UInt8(ascii: " ") }
            .map { String(decoding: $0, as: UTF8.self) }
    }.filter { !$0.isEmpty }
}

/// A file that cannot be read counts as empty.
private func contents(of path: String) -> [UInt8] {
    let number = unsafe open(path, O_RDONLY | O_CLOEXEC)
    guard number >= 0 else { return [] }
    defer { close(number) }
    var bytes: [UInt8] = []
    var piece = [UInt8](repeating: 0, count: 4096)
    while case let count = unsafe read(number, &piece, piece.count), count > 0 {
        bytes += piece[..<count]
    }
    return bytes
}
