import EtcdAPI
import HTTP
import Replication
import SwiftProtobuf
import Wire

/// grpc.health.v1.Health: only the service "" exists. It serves, unless an event loop hangs.
final class HealthService {
    private let responder: Responder
    private let engine: any Engine
    /// The open calls of Watch, by their ids.
    private(set) var watches: [UInt64: GRPCCall] = [:]

    init(_ responder: Responder, _ engine: any Engine) {
        self.responder = responder
        self.engine = engine
    }

    func dispatch(_ call: GRPCCall, _ method: Method, _ bytes: borrowing RawSpan) {
        guard let request = try? HealthCheckRequest(serializedBytes: bytes.copied()) else {
            return responder.finish(call, method, .malformedRequest)
        }
        switch method {
        case .healthCheck:
            guard request.service.isEmpty else {
                return responder.finish(call, method, .unknownHealthService)
            }
            responder.respond(call, method, Self.status(serving))
        case .healthWatch:
            // The stream stays open, as the protocol demands, because the status may change.
            watches[call.id] = call
            responder.send(
                call, method, Self.status(request.service.isEmpty ? .serving : .serviceUnknown))
        case .healthList:
            let list = HealthListResponse.with { $0.statuses[""] = .with { $0.status = serving } }
            responder.respond(call, method, list.encoded)
        default: fatalError("\(method) is no call of Health")
        }
    }

    private var serving: HealthCheckResponse.ServingStatus {
        engine.status.health.hungLoop == nil ? .serving : .notServing
    }

    private static func status(_ value: HealthCheckResponse.ServingStatus) -> [UInt8] {
        HealthCheckResponse.with { $0.status = value }.encoded
    }

    func forget(_ call: GRPCCall) { watches[call.id] = nil }

    func endAll(_ status: GRPCStatus) {
        for call in watches.values { responder.finish(call, .healthWatch, status) }
        watches.removeAll()
    }
}
