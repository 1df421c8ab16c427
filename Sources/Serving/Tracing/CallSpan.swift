import HTTP
import Net

/// A call that was traced, with its stages: one span, and one below it for each stage.
package struct CallSpan: Sendable {
    package struct Stage: Sendable {
        package var name: String
        package var span: UInt64
        /// Nanoseconds since 1970.
        package var began: UInt64
        package var ended: UInt64

        package init(name: String, span: UInt64, began: UInt64, ended: UInt64) {
            self.name = name
            self.span = span
            self.began = began
            self.ended = ended
        }
    }

    package var trace: TraceID
    package var span: UInt64
    /// The caller's span; 0: there is none.
    package var parent: UInt64 = 0
    /// The caller's header `tracestate`, passed on as it came.
    package var state: [UInt8] = []
    /// `/etcdserverpb.KV/Put`
    package var path: String
    /// Nanoseconds since 1970.
    package var began: UInt64
    package var ended: UInt64
    package var status = GRPCStatus.ok
    /// The end of the connection on this side, if there was one.
    package var address: SocketAddress?
    package var stages: [Stage] = []

    package init(trace: TraceID, span: UInt64, path: String, began: UInt64, ended: UInt64) {
        self.trace = trace
        self.span = span
        self.path = path
        self.began = began
        self.ended = ended
    }
}
