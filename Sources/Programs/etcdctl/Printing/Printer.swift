import EtcdAPI
import SwiftProtobuf
import Terminal
import Wire

/// How answers are printed (`--write-out`).
enum Format: String, CaseIterable {
    case simple, fields, json, protobuf, table
}

/// An answer in the formats that it has; in the others it is refused (status 4).
protocol Answer {
    func writeSimple(_ printer: Printer) throws
    func writeFields(_ printer: Printer) throws
    /// `isHex`: the numbers of members are texts of hexadecimal digits.
    func writeJSON(_ json: inout JSONWriter, isHex: Bool)
    /// What stands in its JSON object, unless it has a `writeJSON` of its own.
    func writeFields(_ json: inout JSONWriter)
    func writeTable(_ printer: Printer) throws
    /// What is printed as protobuf.
    var message: (any Message)? { get }
}

extension Answer {
    func writeFields(_ printer: Printer) throws { throw Printer.unsupported(.fields) }
    func writeJSON(_ json: inout JSONWriter, isHex: Bool) { json.object { writeFields(&$0) } }
    func writeFields(_ json: inout JSONWriter) {}
    func writeTable(_ printer: Printer) throws { throw Printer.unsupported(.table) }
    var message: (any Message)? { self as? any Message }
}

/// Prints answers in the format that was asked for. Keys and values come out as the bytes that they are.
final class Printer {
    let format: Format
    /// Bytes as `\xNN`, and numbers of members and leases in hexadecimal digits.
    let isHex: Bool
    /// Of a pair the value alone.
    var valueOnly = false
    /// Set by `--decode`.
    var decoding: Decoding?
    let output: Output

    init(_ format: Format, isHex: Bool, _ output: Output = .standard()) {
        self.format = format
        self.isHex = isHex
        self.output = output
    }

    static func unsupported(_ format: Format) -> Exit {
        Exit(.badFeature, "\(format) not supported as output format")
    }

    func print(_ answer: some Answer) throws {
        defer { output.flush() }
        switch format {
        case .simple: try answer.writeSimple(self)
        case .fields: try answer.writeFields(self)
        case .json:
            var json = JSONWriter(.encodingJSON) { [output] in output.write($0) }
            answer.writeJSON(&json, isHex: isHex)
            json.layout("\n")
            output.write(json.bytes)
        case .protobuf:
            guard let message = answer.message else { throw Self.unsupported(.protobuf) }
            output.write(try message.serializedBytes() as [UInt8])
        case .table: try answer.writeTable(self)
        }
    }

    // Pieces of the simple format.

    func line(_ text: String) { output.line(text) }

    func text(_ text: String) { output.write(text) }

    /// A pair as two lines.
    func pair(_ pair: KeyValue) {
        if !valueOnly { bytes(pair.key) }
        if let yaml = decoding?.yaml(pair.value) { line(yaml) } else { bytes(pair.value) }
    }

    /// Returns a key as one word of a line. It is quoted if it has blanks, or bytes that are not printable.
    func word(_ key: some Collection<UInt8>) -> String {
        if isHex {
            var escaped: [UInt8] = []
            escaped.appendHexEscapes(Array(key))
            return String(decoding: escaped, as: UTF8.self)
        }
        let quoted = goQuoted(key)
        let isPlain = quoted.utf8.count == key.count + 2 && !key.contains(0x20)
        return isPlain ? String(decoding: key, as: UTF8.self) : quoted
    }

    private func bytes(_ bytes: some Collection<UInt8>) {
        output.line { if isHex { $0.appendHexEscapes(Array(bytes)) } else { $0 += bytes } }
    }

    // Pieces of the fields format.

    func field(_ name: String, _ value: some CustomStringConvertible) {
        field(name) { $0 += value.description.utf8 }
    }

    private func field(_ name: String, value: (inout [UInt8]) -> Void) {
        output.line { line in
            line.append(UInt8(ascii: "\""))
            line += name.utf8
            line += "\" : ".utf8
            value(&line)
        }
    }

    func header(_ header: ResponseHeader) {
        identity("ClusterID", header.clusterID)
        identity("MemberID", header.memberID)
        // Answers that have nothing to do with keys have no revision.
        if header.revision > 0 { field("Revision", header.revision) }
        field("RaftTerm", header.raftTerm)
    }

    /// The number of a member or a cluster.
    func identity(_ name: String, _ number: UInt64) {
        field(name, isHex ? String(number, radix: 16) : String(number))
    }

    func lease(_ name: String, _ number: Int64) { field(name, isHex ? leaseText(number) : String(number)) }

    func fields(_ pair: KeyValue, prefix: String = "") {
        field(prefix + "Key") { $0.appendGoQuoted(Array(pair.key)) }
        field(prefix + "CreateRevision", pair.createRevision)
        field(prefix + "ModRevision", pair.modRevision)
        field(prefix + "Version", pair.version)
        field(prefix + "Value") { $0.appendGoQuoted(Array(pair.value)) }
        lease(prefix + "Lease", pair.lease)
    }
}

/// The number of a lease as everybody types it.
func leaseText(_ number: Int64) -> String { hexText(number, width: 16) }

/// JSON as Go's encoder writes etcd's answers: fields in the order of their numbers, empty ones left out.
extension JSONWriter {
    /// `isHex`: with the numbers of members as `--hex` wants them.
    mutating func header(_ header: ResponseHeader, isHex: Bool = false) {
        object("header") { $0.headerFields(header, isHex: isHex) }
    }

    mutating func headerFields(_ header: ResponseHeader, isHex: Bool = false) {
        identity("cluster_id", header.clusterID, isHex: isHex)
        identity("member_id", header.memberID, isHex: isHex)
        number("revision", omitEmpty: header.revision)
        number("raft_term", omitEmpty: header.raftTerm)
    }

    mutating func identity(_ name: String, _ id: UInt64, isHex: Bool) {
        if isHex { text(name, String(id, radix: 16)) } else { number(name, omitEmpty: id) }
    }

    mutating func pair(_ name: String? = nil, _ pair: KeyValue) {
        object(name) { json in
            json.base64("key", omitEmpty: pair.key)
            json.number("create_revision", omitEmpty: pair.createRevision)
            json.number("mod_revision", omitEmpty: pair.modRevision)
            json.number("version", omitEmpty: pair.version)
            json.base64("value", omitEmpty: pair.value)
            json.number("lease", omitEmpty: pair.lease)
        }
    }
}
