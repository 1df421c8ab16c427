/// A method clients can call, as the labels of the gRPC metrics name it.
package struct GRPCMethod: Sendable {
    /// `etcdserverpb.KV`.
    let service: String
    /// `Range`.
    let name: String
    /// `unary`.
    let type: String

    package init(service: String, name: String, type: String) {
        self.service = service
        self.name = name
        self.type = type
    }
}

/// The counters of one method. The handler of the method keeps this object, so that no call has to look it
/// up.
package final class GRPCMethodMetrics: Sendable {
    package let started: Counter
    package let messagesReceived: Counter
    package let messagesSent: Counter
    /// In seconds; nil unless metrics are extensive.
    package let handling: Histogram?
    /// By status code, 0 to 16.
    private let handled: [Counter]

    fileprivate init(
        started: Counter, messagesReceived: Counter, messagesSent: Counter, handling: Histogram?,
        handled: [Counter]
    ) {
        self.started = started
        self.messagesReceived = messagesReceived
        self.messagesSent = messagesSent
        self.handling = handling
        self.handled = handled
    }

    /// Sets totals that are counted elsewhere. `handledByCode` has one number for each status code.
    package func raise(started: UInt64, received: UInt64, sent: UInt64, handledByCode: [UInt64]) {
        self.started.raise(to: started)
        messagesReceived.raise(to: received)
        messagesSent.raise(to: sent)
        raise(handledByCode: handledByCode)
    }

    /// Sets only the totals of ended calls.
    package func raise(handledByCode: [UInt64]) {
        for (counter, total) in zip(handled, handledByCode) { counter.raise(to: total) }
    }
}

/// The `grpc_server_*` families, with every combination of method and code at 0 from the start.
package struct GRPCMetrics: Sendable {
    /// Go's names of the status codes, by number.
    static let codeNames = [
        "OK", "Canceled", "Unknown", "InvalidArgument", "DeadlineExceeded", "NotFound", "AlreadyExists",
        "PermissionDenied", "ResourceExhausted", "FailedPrecondition", "Aborted", "OutOfRange",
        "Unimplemented", "Internal", "Unavailable", "DataLoss", "Unauthenticated",
    ]

    /// The methods in the order in which they were given.
    package let methods: [GRPCMethodMetrics]

    package init(_ r: MetricsRegistry, methods: [GRPCMethod], extensive: Bool) {
        let labels = ("grpc_type", "grpc_service", "grpc_method")
        let started = r.counters(
            "grpc_server_started_total", "Calls that began.", labels.0, labels.1, labels.2)
        let handled = r.counters(
            "grpc_server_handled_total", "Calls that ended, by code.", labels.0, labels.1, labels.2,
            "grpc_code")
        let received = r.counters(
            "grpc_server_msg_received_total", "Messages received.", labels.0, labels.1, labels.2)
        let sent = r.counters(
            "grpc_server_msg_sent_total", "Messages sent.", labels.0, labels.1, labels.2)
        let handling =
            extensive
            ? r.histograms(
                "grpc_server_handling_seconds", "Time from a call's begin to its end.",
                .exactly([0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 0.5, 1, 2.5, 5, 10]), labels.0, labels.1,
                labels.2) : nil
        self.methods = methods.map { method in
            let (type, service, name) = (method.type, method.service, method.name)
            return GRPCMethodMetrics(
                started: started.with(type, service, name),
                messagesReceived: received.with(type, service, name),
                messagesSent: sent.with(type, service, name),
                handling: handling?.with(type, service, name),
                handled: GRPCMetrics.codeNames.map { handled.with(type, service, name, $0) })
        }
    }
}
