import Glibc
import GoFlags
import Wire

/// A URL as Go 1.26 reads and writes it.
///
/// A member of etcd ends if the log gives it a peer URL that Go refuses, and makes member ids of what Go
/// writes. `URLComponents` differs from Go in both. Source: Go's net/url.
struct GoURL {
    private typealias Bytes = ArraySlice<UInt8>

    /// In lower case, and empty if the text has none.
    private(set) var scheme = ""
    /// Host and port without escapes, and with the brackets of IPv6: `[fe80::1%eth0]:2380`.
    private(set) var authority: [UInt8] = []
    /// Without escapes.
    private(set) var path: [UInt8] = []
    /// What Go writes for it, if it has a scheme.
    private(set) var text = ""

    /// The error has Go's words, but for the details of a malformed IPv6 address.
    init(_ whole: String) throws(ValueError) {
        let (front, fragment) = Array(whole.utf8)[...].cut(at: "#")
        do { try read(front) } catch { throw ValueError("parse \(front.quoted): \(error.text)") }
        guard let fragment, !fragment.isEmpty else { return }
        do { text += try "#" + Part.fragment.rewritten(fragment) } catch {
            throw ValueError("parse \(goQuoted(whole)): \(error.text)")
        }
    }

    private mutating func read(_ front: Bytes) throws(ValueError) {
        if front.contains(where: { $0 < 0x20 || $0 == 0x7f }) {
            throw ValueError("net/url: invalid control character in URL")
        }
        if front.starts(with: ":".utf8) { throw ValueError("missing protocol scheme") }
        var (rest, query) = front.cut(at: "?")
        if case (let name, let behind?) = rest.cut(at: ":"), name.first?.isLetter == true,
            name.allSatisfy({ $0.isAlphanumeric(or: "+-.") })
        {
            (scheme, rest) = (name.string.lowercased(), behind)
        }
        text = scheme + ":"
        if rest.starts(with: "/".utf8) {
            try readHierarchy(rest)
        } else if !scheme.isEmpty {
            text += rest.string
        } else if rest.cut(at: "/").front.cut(at: ":").back != nil {
            throw ValueError("first path segment in URL cannot contain colon")
        } else {
            path = try Part.path.decoded(rest)
        }
        if let query { text += "?" + query.string }
    }

    /// Reads `//user@host:port/path`, or `/path`.
    private mutating func readHierarchy(_ whole: Bytes) throws(ValueError) {
        var rest = whole
        if whole.starts(with: "//".utf8), !scheme.isEmpty || !whole.starts(with: "///".utf8) {
            let named = whole.dropFirst(2).cut(at: "/").front
            rest = whole[named.endIndex...]
            let mark = named.lastIndex(of: UInt8(ascii: "@"))
            authority = try host(named[(mark.map { $0 + 1 } ?? named.startIndex)...])
            if whole.count > 2 { text += "//" }
            if let mark { text += try Self.user(named[..<mark]) + "@" }
            text += Part.host.encoded(authority)
        }
        path = try Part.path.decoded(rest)
        text += try Part.path.rewritten(rest)
    }

    private static func user(_ written: Bytes) throws(ValueError) -> String {
        guard written.allSatisfy({ $0.isAlphanumeric(or: "-._~!$&'()*+,;=:@%") }) else {
            throw ValueError("net/url: invalid userinfo")
        }
        let (name, password) = written.cut(at: ":")
        let text = Part.user.encoded(try Part.user.decoded(name))
        guard let password else { return text }
        return text + ":" + Part.user.encoded(try Part.user.decoded(password))
    }

    private func host(_ written: Bytes) throws(ValueError) -> [UInt8] {
        guard let open = written.lastIndex(of: UInt8(ascii: "[")) else {
            let colon = UInt8(ascii: ":")
            let isWeb = scheme == "http" || scheme == "https"
            if let start = isWeb ? written.firstIndex(of: colon) : written.lastIndex(of: colon) {
                try Self.check(port: written[start...])
            }
            return try Part.host.decoded(written)
        }
        guard open == written.startIndex else { throw ValueError("invalid IP-literal") }
        guard let close = written.lastIndex(of: UInt8(ascii: "]")) else {
            throw ValueError("missing ']' in host")
        }
        try Self.check(port: written[(close + 1)...])
        let inner = written[(open + 1)..<close]
        let zone = inner.firstRange(of: Array("%25".utf8))?.lowerBound ?? close
        let literal = try Part.host.decoded(inner[..<zone]) + Part.zone.decoded(inner[zone...])
        let (address, zoneName) = literal[...].cut(at: "%")
        if zoneName == nil, address.isAddress(of: AF_INET) { throw ValueError("invalid IP-literal") }
        guard address.isAddress(of: AF_INET6), zoneName?.isEmpty != true else {
            throw ValueError("invalid host: ParseAddr(\(literal[...].quoted)): unable to parse IP")
        }
        return [written[open]] + literal + written[close...]
    }

    /// `port` is empty, or begins with its colon.
    private static func check(port: Bytes) throws(ValueError) {
        let (front, digits) = port.cut(at: ":")
        guard front.isEmpty, digits?.allSatisfy(\.isDigit) != false else {
            throw ValueError("invalid port \(port.quoted) after host")
        }
    }
}

/// A part of a URL, with its own rules for escapes.
private enum Part {
    case user, host, zone, path, fragment

    /// Whether Go writes the byte without an escape.
    private func keeps(_ byte: UInt8) -> Bool {
        switch self {
        case .user: byte.isAlphanumeric(or: "-_.~$&+,;=")
        case .host, .zone: byte.isAlphanumeric(or: "-_.~$&+,;=!'()*:[]<>\"")
        case .path: byte.isAlphanumeric(or: "-_.~$&+,;=/:@")
        case .fragment: byte.isAlphanumeric(or: "-_.~$&+,;=/:@?!()*")
        }
    }

    /// Whether the byte may stand there as an escape.
    private func allows(escaped byte: UInt8) -> Bool {
        switch self {
        case .host: byte >= 0x80 || byte == UInt8(ascii: "%")
        case .zone: keeps(byte) || "% ".utf8.contains(byte)
        case .user, .path, .fragment: true
        }
    }

    func decoded(_ written: ArraySlice<UInt8>) throws(ValueError) -> [UInt8] {
        var (rest, bytes) = (written, [UInt8]())
        while let first = rest.first {
            let piece = rest.prefix(first == UInt8(ascii: "%") ? 3 : 1)
            guard let byte = percentDecoded(piece)?.first, piece.count == 1 || allows(escaped: byte) else {
                throw ValueError("invalid URL escape \(piece.quoted)")
            }
            if self == .host || self == .zone, piece.count == 1, byte < 0x80, !keeps(byte) {
                throw ValueError("invalid character \(piece.quoted) in host name")
            }
            bytes.append(byte)
            rest = rest[piece.endIndex...]
        }
        return bytes
    }

    func encoded(_ bytes: [UInt8]) -> String {
        bytes.map { byte in
            keeps(byte)
                ? String(UnicodeScalar(byte))
                : (byte < 0x10 ? "%0" : "%") + String(byte, radix: 16, uppercase: true)
        }.joined()
    }

    /// A path or a fragment stays as it was written, unless a byte of it lacks its escape.
    func rewritten(_ written: ArraySlice<UInt8>) throws(ValueError) -> String {
        let bytes = try decoded(written)
        return written.allSatisfy { keeps($0) || "!'()*[]%".utf8.contains($0) }
            ? written.string : encoded(bytes)
    }
}

extension ArraySlice<UInt8> {
    fileprivate var string: String { String(decoding: self, as: UTF8.self) }
    fileprivate var quoted: String { goQuoted(string) }

    /// What lies before and behind the first `mark`. Without one there is no `back`.
    fileprivate func cut(at mark: Unicode.Scalar) -> (front: Self, back: Self?) {
        firstIndex(of: UInt8(ascii: mark)).map { (self[..<$0], self[($0 + 1)...]) } ?? (self, nil)
    }

    fileprivate func isAddress(of family: Int32) -> Bool {
        var address = [UInt8](repeating: 0, count: 16)
        // The array has room for an address of either family.
        return unsafe inet_pton(family, string, &address) == 1
    }
}

extension UInt8 {
    fileprivate var isDigit: Bool { (0x30...0x39).contains(self) }
    fileprivate var isLetter: Bool { (0x61...0x7a).contains(self | 0x20) }

    fileprivate func isAlphanumeric(or marks: String) -> Bool {
        isLetter || isDigit || marks.utf8.contains(self)
    }
}
