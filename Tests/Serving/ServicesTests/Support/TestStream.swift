import EtcdAPI
import SwiftProtobuf

@testable import Services

/// One watch stream of a test member, and what came on it since the last look.
final class TestStream {
    let member: TestMember
    let id: UInt32
    private var seen = 0

    init(_ member: TestMember, _ metadata: [(String, String)] = []) {
        self.member = member
        id = member.open(.watch, metadata)
    }

    func create(_ key: String, _ change: (inout WatchCreateRequest) -> Void = { _ in }) throws {
        var request = WatchCreateRequest()
        request.key = data(key)
        change(&request)
        try member.send(id, WatchRequest.with { $0.createRequest = request })
    }

    func cancel(_ watchID: Int64) throws {
        try member.send(id, WatchRequest.with { $0.cancelRequest = .with { $0.watchID = watchID } })
    }

    func requestProgress() throws {
        try member.send(id, WatchRequest.with { $0.progressRequest = WatchProgressRequest() })
    }

    /// The responses that came since the last call.
    func next() throws -> [WatchResponse] {
        let all = try member.responses(id, WatchResponse.self)
        defer { seen = all.count }
        return Array(all[seen...])
    }

    /// The same, as lines that compare well: id, flags, reason, events as `PUT key@revision`.
    func lines() throws -> [String] {
        try next().map { response in
            var words = ["\(response.watchID)"]
            if response.created { words.append("created") }
            if response.canceled { words.append("canceled") }
            if response.compactRevision != 0 { words.append("compacted=\(response.compactRevision)") }
            if response.fragment { words.append("fragment") }
            if !response.cancelReason.isEmpty { words.append(response.cancelReason) }
            words += response.events.map { event in
                "\(event.type == .put ? "PUT" : "DELETE") \(text(event.kv.key))@\(event.kv.modRevision)"
            }
            return words.joined(separator: " ") + " r\(response.header.revision)"
        }
    }
}
