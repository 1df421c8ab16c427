import EtcdAPI
import EtcdClient
import Glibc
import HTTP
import Logging
import Net
import Telemetry
import Wire

/// Who stands in the member list of a proxy: itself, or all proxies that share a prefix
/// (--resolver-prefix), among which it keeps its own entry alive.
///
/// An entry is a key with a lease, in the form of etcd's naming, so that proxies of etcd can stand beside
/// ours:
///
///     PREFIX/127.0.0.1:23790  {"Op":0,"Addr":"127.0.0.1:23790","Metadata":"{\"name\":\"host\"}"}
final class ProxyDirectory {
    private let members: Members
    private let logger: Logger
    private let address: String
    /// What all entries begin with, as the cluster has it; nil: there are none.
    private let prefix: [UInt8]?
    private let timeToLive: Int
    private var lease: Int64?
    private var isOver = false

    private static let patience: Duration = .seconds(5)

    init(_ members: Members, _ options: ProxyOptions, _ logger: Logger) {
        self.members = members
        self.logger = logger
        address = options.advertisedAddress
        timeToLive = options.resolverTimeToLive
        prefix =
            options.resolverPrefix.isEmpty
            ? nil : Array((options.namespace + options.resolverPrefix + "/").utf8)
    }

    private static var hostName: String {
        var name = [UInt8](repeating: 0, count: 256)
        // The name ends with a zero, for which there is always room.
        let result = unsafe name.withUnsafeMutableBytes { buffer in
            unsafe buffer.baseAddress.map {
                unsafe gethostname($0.assumingMemoryBound(to: CChar.self), buffer.count - 1)
            }
        }
        return result == 0 ? String(decoding: name.prefix { $0 != 0 }, as: UTF8.self) : ""
    }

    // The list.

    /// Calls `done` with a MemberListResponse.
    func list(_ done: @escaping ([UInt8]) -> Void) {
        let own = Self.member(named: Self.hostName, at: address)
        guard let prefix else { return done(own) }
        var request: [UInt8] = []
        request.appendField(1, always: prefix)
        request.appendField(2, always: prefix.dropLast() + [UInt8(ascii: "/") + 1])
        members.ask(.range, request, within: Self.patience) { answer in
            guard case .success(let bytes) = answer, let range = try? Fields(decoding: bytes) else {
                return done(own)
            }
            let pairs = range.all(2).compactMap { try? Fields(decoding: $0) }
            let all = pairs.flatMap { pair in
                Self.member(
                    named: Self.name(in: pair.bytes(5)),
                    at: String(decoding: pair.bytes(1).dropFirst(prefix.count), as: UTF8.self))
            }
            done(all.isEmpty ? own : all)
        }
    }

    private static func member(named name: String, at address: String) -> [UInt8] {
        var member: [UInt8] = []
        member.appendField(2, always: Array(name.utf8))
        member.appendField(4, always: Array(address.utf8))
        var field: [UInt8] = []
        field.appendField(2, always: member)
        return field
    }

    /// Of the host, which has no letter that JSON would escape.
    private static func name(in entry: [UInt8]) -> String {
        let text = String(decoding: entry, as: UTF8.self)
        guard let start = text.firstRange(of: #"\"name\":\""#) else { return "" }
        return String(text[start.upperBound...].prefix { $0 != "\\" && $0 != "\"" })
    }

    // The own entry.

    /// Makes the proxy known, and keeps it so until `end`.
    func begin() {
        guard let prefix, !isOver else { return }
        var request: [UInt8] = []
        request.appendField(1, Int64(timeToLive))
        members.ask(.leaseGrant, request, within: Self.patience) { [self] answer in
            guard let lease = number(2, answer, "cannot get a lease"), lease != 0 else { return }
            self.lease = lease
            let entry = JSONWriter.object { json in
                json.number("Op", 0)
                json.text("Addr", address)
                json.text("Metadata", JSONWriter.object { $0.text("name", Self.hostName) }.string)
            }
            var put: [UInt8] = []
            put.appendField(1, always: prefix + Array(address.utf8))
            put.appendField(2, always: entry.bytes)
            put.appendField(3, lease)
            members.ask(.put, put, within: Self.patience) { [self] answer in
                guard number(1, answer, "cannot write the entry") != nil else { return }
                logger.info(
                    "registered the proxy", metadata: ["address": "\(address)", "ttl": "\(timeToLive)"])
                renewLater()
            }
        }
    }

    private func renewLater() {
        members.loop.schedule(after: .seconds(timeToLive) / 3) { [self] in
            guard let lease, !isOver else { return }
            var request: [UInt8] = []
            request.appendField(1, lease)
            members.ask(.leaseKeepAlive, request, within: Self.patience) { [self] answer in
                guard let left = number(3, answer, "cannot renew the lease") else { return }
                if left > 0 { return renewLater() }
                logger.warning("the entry of the proxy has expired; it is written again")
                begin()
            }
        }
    }

    /// A field of an answer. Where there is none, the entry is written again after a second.
    private func number(_ field: Int, _ answer: Result<[UInt8], GRPCStatus>, _ complaint: String) -> Int64? {
        switch answer {
        case .success(let bytes): return (try? Fields(decoding: bytes))?.number(field) ?? 0
        case .failure(let status):
            logger.warning("\(complaint)", metadata: ["address": "\(address)", "error": "\(status.message)"])
            members.loop.schedule(after: .seconds(1)) { [self] in begin() }
            return nil
        }
    }

    /// Takes the entry out, as far as that can be done in a second; then calls `done`.
    func end(_ done: @escaping () -> Void) {
        isOver = true
        guard let lease else { return done() }
        var request: [UInt8] = []
        request.appendField(1, lease)
        members.ask(.leaseRevoke, request, within: .seconds(1)) { _ in done() }
    }
}
