import EtcdAPI
import SwiftProtobuf
import Wire

/// A message that has a header.
protocol Headed: Message {
    var header: ResponseHeader { get }
    var hasHeader: Bool { get }
}

/// An answer whose news is that something was done.
struct Done<Response: Headed>: Answer {
    let response: Response
    let text: String
    /// etcd's tool has no `fields` for some of them.
    let hasFields: Bool

    init(_ response: Response, _ text: String, hasFields: Bool = true) {
        self.response = response
        self.text = text
        self.hasFields = hasFields
    }

    var message: (any Message)? { response }
    func writeSimple(_ printer: Printer) { printer.line(text) }

    func writeFields(_ printer: Printer) throws {
        if !hasFields { throw Printer.unsupported(.fields) }
        printer.header(response.header)
    }

    func writeFields(_ json: inout JSONWriter) { if response.hasHeader { json.header(response.header) } }
}

extension AuthRoleAddResponse: Headed {}
extension AuthRoleDeleteResponse: Headed {}
extension AuthRoleGrantPermissionResponse: Headed {}
extension AuthRoleRevokePermissionResponse: Headed {}
extension AuthUserAddResponse: Headed {}
extension AuthUserChangePasswordResponse: Headed {}
extension AuthUserDeleteResponse: Headed {}
extension AuthUserGrantRoleResponse: Headed {}
extension AuthUserRevokeRoleResponse: Headed {}
extension LeaseRevokeResponse: Headed {}
extension MoveLeaderResponse: Headed {}
