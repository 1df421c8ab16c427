import EtcdAPI
import FoundationEssentials
import HTTP
import MVCC
import Store
import SwiftProtobuf
import Wire

/// Who asks about the usage. A user without the role root sees neither keys nor names beyond its rights.
struct UsageAsker: Sendable {
    /// Nil for root, and without authentication.
    var limits: (user: [UInt8], permissions: UserPermissions)?
    /// Whether the common name of a certificate is a user.
    var knowsUsersByCertificate = false

    func maySee(user: [UInt8]?) -> Bool { limits == nil || limits?.user == user }

    func maySee(_ client: ClientName) -> Bool {
        let isUser = client.kind == .user || client.kind == .certificate && knowsUsersByCertificate
        return maySee(user: isUser ? client.bytes : nil)
    }

    func mayRead(_ key: [UInt8]?) -> Bool {
        guard let permissions = limits?.permissions else { return true }
        return key.flatMap { try? permissions.check(.read, $0) } != nil
    }
}

/// The service Usage of one event loop, which `etcdctl top`, doctor and the console ask.
struct UsageService {
    private static let holdersMax = 1024

    let context: ServicesContext
    let responder: Responder
    let requests: EngineRequests
    let access: Access
    let maintenance: MaintenanceService

    func clients(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let request = try? ClientsRequest(serializedBytes: bytes.copied()) else {
            return responder.finish(call, .clients, .malformedRequest)
        }
        guard request.holdersOf.count <= Self.holdersMax else {
            let text = "holders_of has more than \(Self.holdersMax) leases; ask for them in parts"
            return responder.finish(call, .clients, GRPCStatus(.invalidArgument, text))
        }
        guard let asker = asker(of: call, .clients) else { return }
        let response = ClientsResponse(request, for: asker, at: call.peer, context)
        guard request.withLeases else { return responder.respond(call, .clients, response.encoded) }
        requests.offload(for: call, .clients, holding: 0, makesAnswer: true) { [lessor = context.lessor] in
            var response = response
            response.countLeases(of: lessor, for: asker)
            return response.encoded
        } then: { [responder] in
            responder.respond(call, .clients, $0)
        }
    }

    func prefixes(_ call: GRPCCall, _ bytes: borrowing RawSpan) {
        guard let request = try? PrefixesRequest(serializedBytes: bytes.copied()) else {
            return responder.finish(call, .prefixes, .malformedRequest)
        }
        guard let asker = asker(of: call, .prefixes) else { return }
        let question = PrefixCensus.Question(
            prefix: Array(request.prefix), depth: Int(request.depth),
            ranges: asker.limits?.permissions.readableRanges ?? [.all])
        maintenance.perform(.prefixes(question), for: call, .prefixes)
    }

    /// Returns nil if it has refused the call.
    private func asker(of call: GRPCCall, _ method: EtcdAPI.Method) -> UsageAsker? {
        guard context.auth.isEnabled else { return UsageAsker() }
        do {
            let identity = try access.identity(of: call)
            let permissions = try context.auth.permissions(of: identity)
            return UsageAsker(
                limits: permissions.isRoot ? nil : (identity.user, permissions),
                knowsUsersByCertificate: context.limits.knowsUsersByCertificate)
        } catch {
            responder.finish(call, method, GRPCStatus(error))
            return nil
        }
    }
}
