import EtcdAPI
import SwiftProtobuf
import Terminal
import Wire

extension LeaseGrantResponse: Answer {
    func writeSimple(_ printer: Printer) { printer.line("lease \(leaseText(id)) granted with TTL(\(ttl)s)") }

    func writeFields(_ printer: Printer) {
        printer.header(header)
        printer.lease("ID", id)
        printer.field("TTL", ttl)
    }

    func writeFields(_ json: inout JSONWriter) {
        json.headerFields(header)
        json.number("ID", id)
        json.number("TTL", ttl)
        json.text("Error", error)
    }
}

extension LeaseKeepAliveResponse: Answer {
    func writeSimple(_ printer: Printer) {
        printer.line("lease \(leaseText(id)) keepalived with TTL(\(ttl))")
    }

    func writeFields(_ printer: Printer) {
        printer.header(header)
        printer.lease("ID", id)
        printer.field("TTL", ttl)
    }

    func writeFields(_ json: inout JSONWriter) {
        json.headerFields(header)
        json.number("ID", id)
        json.number("TTL", ttl)
    }
}

struct TimeToLive: Answer {
    let response: LeaseTimeToLiveResponse
    let showsKeys: Bool

    var message: (any Message)? { response }

    func writeSimple(_ printer: Printer) {
        let name = "lease \(leaseText(response.id))"
        if response.grantedTtl == 0, response.ttl == -1 { return printer.line("\(name) already expired") }
        printer.text("\(name) granted with TTL(\(response.grantedTtl)s), remaining(\(response.ttl)s)")
        if showsKeys {
            printer.text(", attached keys([")
            for (place, key) in response.keys.enumerated() {
                if place > 0 { printer.text(" ") }
                printer.output.write(Array(key))
            }
            printer.text("])")
        }
        printer.line("")
    }

    func writeFields(_ printer: Printer) {
        printer.header(response.header)
        printer.lease("ID", response.id)
        printer.field("TTL", response.ttl)
        printer.field("GrantedTTL", response.grantedTtl)
        for key in response.keys { printer.field("Key", goQuoted(key)) }
    }

    func writeFields(_ json: inout JSONWriter) {
        json.headerFields(response.header)
        json.number("id", response.id)
        json.number("ttl", response.ttl)
        json.number("granted-ttl", response.grantedTtl)
        if response.keys.isEmpty {
            json.raw("keys", "null")
        } else {
            json.array("keys", response.keys) { $0.base64(nil, Array($1)) }
        }
    }
}

extension LeaseLeasesResponse: Answer {
    func writeSimple(_ printer: Printer) {
        printer.line("found \(leases.count) leases")
        for lease in leases { printer.line(leaseText(lease.id)) }
    }

    func writeFields(_ printer: Printer) {
        printer.header(header)
        for lease in leases { printer.lease("ID", lease.id) }
    }

    func writeFields(_ json: inout JSONWriter) {
        json.headerFields(header)
        json.array("leases", leases) { json, lease in json.object { $0.number("id", lease.id) } }
    }
}
