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
        let plain: [UInt8]
        do { plain = try schema.plain(request) } catch {
            self = .refused(GRPCStatus(error))
            return
        }
        self = .plain(plain)
        guard let operationsMax else { return }
        // The span does not outlive `plain`.
        do { unsafe try Transaction.precheck(plain.span.bytes, operationsMax: operationsMax) } catch {
            self = .refused(GRPCStatus(error))
        }
    }
}
