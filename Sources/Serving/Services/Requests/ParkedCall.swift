import EtcdAPI
import HTTP
import Wire

/// A call that cannot start yet, with a copy of its request. It waits in this form whether that is for this
/// member to serve again (`Detour`), for a ReadIndex (`ReadRounds`) or for memory (`Scheduler`), and goes on
/// by `LoopServices.resume`.
struct ParkedCall {
    /// The function of `LoopServices` with which it goes on.
    enum Step { case accept, admit, start }

    let call: GRPCCall
    let method: Method
    let request: [UInt8]
    let next: Step

    init(_ call: GRPCCall, _ method: Method, _ request: borrowing RawSpan, before next: Step) {
        (self.call, self.method, self.request, self.next) = (call, method, request.copied(), next)
    }
}
