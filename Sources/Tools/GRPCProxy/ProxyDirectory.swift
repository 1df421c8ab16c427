import EtcdAPI
import EtcdClient
import FoundationEssentials
import Glibc
import HTTP
import Logging
import Net
import SwiftProtobuf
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
        func answer(_ all: [EtcdAPI.Member]) {
            let own = Self.member(named: Self.hostName, at: address)
            done(MemberListResponse.with { $0.members = all.isEmpty ? [own] : all }.encoded)
        }
        guard let prefix else { return answer([]) }
        let request = RangeRequest.with {
            $0.key = Data(prefix)
            $0.rangeEnd = Data(prefix.dropLast() + [UInt8(ascii: "/") + 1])
        }
        members.ask(.range, request.encoded, within: Self.patience) { result in
            let pairs = (try? RangeResponse(serializedBytes: result.get()))?.kvs ?? []
            answer(
                pairs.map { pair in
                    Self.member(
                        named: Self.name(in: pair.value),
                        at: String(decoding: pair.key.dropFirst(prefix.count), as: UTF8.self))
                })
        }
    }

    private static func member(named name: String, at address: String) -> EtcdAPI.Member {
        .with { ($0.name, $0.clientUrls) = (name, [address]) }
    }

    /// Of the host, which has no letter that JSON would escape.
    private static func name(in entry: Data) -> String {
        let text = String(decoding: entry, as: UTF8.self)
        guard let start = text.firstRange(of: #"\"name\":\""#) else { return "" }
        return String(text[start.upperBound...].prefix { $0 != "\\" && $0 != "\"" })
    }

    // The own entry.

    /// Makes the proxy known, and keeps it so until `end`.
    func begin() {
        guard let prefix, !isOver else { return }
        let request = LeaseGrantRequest.with { $0.ttl = Int64(timeToLive) }
        ask(.leaseGrant, request, orElse: "cannot get a lease") { [self] (answer: LeaseGrantResponse) in
            guard answer.id != 0 else { return }
            lease = answer.id
            let entry = JSONWriter.object { json in
                json.number("Op", 0)
                json.text("Addr", address)
                json.text("Metadata", JSONWriter.object { $0.text("name", Self.hostName) }.string)
            }
            let put = PutRequest.with {
                ($0.key, $0.value, $0.lease) = (Data(prefix + address.utf8), Data(entry.bytes), answer.id)
            }
            ask(.put, put, orElse: "cannot write the entry") { [self] (_: EtcdAPI.PutResponse) in
                logger.info(
                    "registered the proxy", metadata: ["address": "\(address)", "ttl": "\(timeToLive)"])
                renewLater()
            }
        }
    }

    private func renewLater() {
        members.loop.schedule(after: .seconds(timeToLive) / 3) { [self] in
            guard let lease, !isOver else { return }
            let request = LeaseKeepAliveRequest.with { $0.id = lease }
            ask(.leaseKeepAlive, request, orElse: "cannot renew the lease") {
                [self] (answer: LeaseKeepAliveResponse) in
                if answer.ttl > 0 { return renewLater() }
                logger.warning("the entry of the proxy has expired; it is written again")
                begin()
            }
        }
    }

    /// Where there is no answer, `complaint` is logged and the entry is written again after a second.
    private func ask<Answer: SwiftProtobuf.Message>(
        _ method: Method, _ request: some SwiftProtobuf.Message, orElse complaint: String,
        _ done: @escaping (Answer) -> Void
    ) {
        members.ask(method, request.encoded, within: Self.patience) { [self] result in
            switch result {
            case .success(let bytes): done((try? Answer(serializedBytes: bytes)) ?? Answer())
            case .failure(let status):
                logger.warning(
                    "\(complaint)", metadata: ["address": "\(address)", "error": "\(status.message)"])
                members.loop.schedule(after: .seconds(1)) { [self] in begin() }
            }
        }
    }

    /// Takes the entry out, as far as that can be done in a second; then calls `done`.
    func end(_ done: @escaping () -> Void) {
        isOver = true
        guard let lease else { return done() }
        let request = LeaseRevokeRequest.with { $0.id = lease }
        members.ask(.leaseRevoke, request.encoded, within: .seconds(1)) { _ in done() }
    }
}
