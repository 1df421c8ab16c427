import EtcdAPI
import EtcdClient
import SwiftProtobuf
import Terminal
import Wire

extension AuthStatusResponse: Answer {
    func writeSimple(_ printer: Printer) {
        printer.line("Authentication Status: \(enabled)")
        printer.line("AuthRevision: \(authRevision)")
    }

    func writeFields(_ json: inout JSONWriter) {
        if hasHeader { json.header(header) }
        json.flag("enabled", omitEmpty: enabled)
        json.number("authRevision", omitEmpty: authRevision)
    }
}

struct UserRoles: Answer {
    let response: AuthUserGetResponse
    let user: String

    var message: (any Message)? { response }

    func writeSimple(_ printer: Printer) {
        printer.line("User: \(user)")
        printer.line("Roles:" + response.roles.map { " \($0.listItem)" }.joined())
    }

    func writeFields(_ json: inout JSONWriter) {
        if response.hasHeader { json.header(response.header) }
        json.texts("roles", omitEmpty: response.roles)
    }
}

extension AuthUserListResponse: Answer {
    func writeSimple(_ printer: Printer) { for user in users { printer.line(user.listItem) } }

    func writeFields(_ json: inout JSONWriter) {
        if hasHeader { json.header(header) }
        json.texts("users", omitEmpty: users)
    }
}

extension AuthRoleListResponse: Answer {
    func writeSimple(_ printer: Printer) { for role in roles { printer.line(role.listItem) } }

    func writeFields(_ printer: Printer) {
        printer.header(header)
        printer.line("\"Roles\" :" + roles.map { " " + goQuoted($0) }.joined())
    }

    func writeFields(_ json: inout JSONWriter) {
        if hasHeader { json.header(header) }
        json.texts("roles", omitEmpty: roles)
    }
}

struct RolePermissions: Answer {
    let response: AuthRoleGetResponse
    let role: String

    var message: (any Message)? { response }

    func writeSimple(_ printer: Printer) {
        printer.line("Role \(role)")
        printer.line("KV Read:")
        write(printer) { $0 != .write }
        printer.line("KV Write:")
        write(printer) { $0 != .read }
    }

    private func write(_ printer: Printer, _ isMeant: (Permission.TypeEnum) -> Bool) {
        // Servers before 3.6 do not say what the role root may do: everything.
        if role == "root", response.perm.isEmpty { printer.line("\t[, <open ended>") }
        for permission in response.perm where isMeant(permission.permType) {
            let (key, end) = (Array(permission.key), Array(permission.rangeEnd))
            printer.text("\t")
            printer.range(key, end)
            if !end.isEmpty, !key.isEmpty, KeyRange.endOfPrefix(key) == end {
                printer.text(" (prefix ")
                printer.output.write(key)
                printer.text(")")
            }
            printer.line("")
        }
    }

    func writeFields(_ printer: Printer) {
        printer.header(response.header)
        for permission in response.perm {
            let type =
                switch permission.permType {
                case .write: "WRITE"
                case .readwrite: "READWRITE"
                default: "READ"
                }
            printer.line("\"PermType\" :  \(type)")
            printer.field("Key", goQuoted(permission.key))
            printer.field("RangeEnd", goQuoted(permission.rangeEnd))
        }
    }

    func writeFields(_ json: inout JSONWriter) {
        if response.hasHeader { json.header(response.header) }
        json.array("perm", omitEmpty: response.perm) { json, permission in
            json.object { json in
                json.number("permType", omitEmpty: permission.permType.rawValue)
                json.base64("key", omitEmpty: permission.key)
                json.base64("range_end", omitEmpty: permission.rangeEnd)
            }
        }
    }
}

struct Revoked: Answer {
    let response: AuthRoleRevokePermissionResponse
    /// As it was typed, and the end that was made of it.
    let key: [UInt8]
    let end: [UInt8]
    let role: String

    var message: (any Message)? { response }

    func writeSimple(_ printer: Printer) {
        printer.text("Permission of \(end.isEmpty ? "key" : "range") ")
        printer.range(key, end)
        printer.line(" is revoked from role \(role)")
    }

    func writeFields(_ printer: Printer) { printer.header(response.header) }
    func writeFields(_ json: inout JSONWriter) { if response.hasHeader { json.header(response.header) } }
}

extension Printer {
    /// `key`, `[key, end)` or `[key, <open ended>`.
    fileprivate func range(_ key: [UInt8], _ end: [UInt8]) {
        if end.isEmpty { return output.write(key) }
        text("[")
        output.write(key)
        text(", ")
        if end == [0] {
            text("<open ended>")
        } else {
            output.write(end)
            text(")")
        }
    }
}
