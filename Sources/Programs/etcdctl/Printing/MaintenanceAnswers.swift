import Doctor
import EtcdAPI
import SwiftProtobuf
import Wire

extension AlarmResponse: Answer {
    func writeSimple(_ printer: Printer) {
        for alarm in alarms { printer.line("memberID:\(alarm.memberID) alarm:\(alarm.alarm.text) ") }
    }

    func writeFields(_ printer: Printer) {
        if hasHeader { printer.header(header) }
        for alarm in alarms {
            printer.identity("MemberID", alarm.memberID)
            printer.field("AlarmType", alarm.alarm.text)
            printer.line("")
        }
    }

    func writeFields(_ json: inout JSONWriter) {
        if hasHeader { json.header(header) }
        json.array("alarms", omitEmpty: alarms) { json, alarm in
            json.object { json in
                json.number("memberID", omitEmpty: alarm.memberID)
                json.number("alarm", omitEmpty: alarm.alarm.rawValue)
            }
        }
    }
}

struct Downgraded: Answer {
    let response: DowngradeResponse
    let action: DowngradeRequest.DowngradeAction

    var message: (any Message)? { response }

    func writeSimple(_ printer: Printer) {
        if action == .raise { return printer.line("Cluster version is \(response.version)") }
        let name =
            switch action {
            case .enable: "enable"
            case .cancel: "cancel"
            default: "validate"
            }
        printer.line("Downgrade \(name) success, cluster version \(response.version)")
    }

    func writeFields(_ json: inout JSONWriter) {
        if response.hasHeader { json.header(response.header) }
        json.text("version", omitEmpty: response.version)
    }
}
