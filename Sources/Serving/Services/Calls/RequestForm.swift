import EtcdAPI
import HTTP
import Store
import Wire

/// A request in the form that every member reads alike.
enum RequestForm {
    case plain([UInt8])
    case refused(GRPCStatus)

    /// `operationsMax` is given for a Txn.
    init(_ request: [UInt8], _ schema: RequestSchema, operationsMax: Int?) {
        // The span does not outlive `request`.
        let bytes = unsafe request.span.bytes
        let plain: [UInt8]?
        do { plain = try schema.isPlain(bytes) ? request : schema.plainForm(of: bytes) } catch {
            self = .refused(GRPCStatus(error))
            return
        }
        self = plain.map(Self.plain) ?? .refused(.malformedRequest)
        guard let plain, let operationsMax else { return }
        do { unsafe try Transaction.precheck(plain.span.bytes, operationsMax: operationsMax) } catch {
            self = .refused(GRPCStatus(error))
        }
    }
}
