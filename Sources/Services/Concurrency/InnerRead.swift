import HTTP
import MVCC
import Store

/// A read of a Lock or Election call that takes turns, because many keys begin with its name. Its answer has
/// two pairs at most, and is collected whole.
final class InnerRead: ReadTask {
    private let read: LongRead
    private let call: GRPCCall
    private let done: (Result<[UInt8], ReadError>) -> Void
    private var body: LongBody?
    private var message: [UInt8] = []

    /// `done` gets the message without its header. It is not called when the call has ended.
    init(_ read: LongRead, for call: GRPCCall, done: @escaping (Result<[UInt8], ReadError>) -> Void) {
        self.read = read
        self.call = call
        self.done = done
    }

    deinit { read.release() }

    var connection: UInt64 { call.connectionNumber }
    var account: ClientAccount? { call.account }

    func advance(_ work: inout Int) -> Bool {
        guard call.isOpen else { return false }
        do throws(ReadError) {
            guard let body else {
                try read.measure(&work)
                if read.isMeasured { body = read.body(header: []) }
                return true
            }
            if message.count < body.size {
                do throws(MVCCError) { try body.appendPortion(to: &message, &work) } catch {
                    throw ReadError(error)
                }
                return true
            }
            done(.success(message))
        } catch {
            done(.failure(error))
        }
        return false
    }

    /// `ConcurrencyService` ends the call.
    func end(_ status: GRPCStatus) {}
}
