import EtcdAPI
import SwiftProtobuf
import Wire

extension MemberListResponse: Tabular {
    var columns: [String] { ["ID", "STATUS", "NAME", "PEER ADDRS", "CLIENT ADDRS", "IS LEARNER"] }

    var rows: [[String]] {
        members.map { member in
            [
                String(member.id, radix: 16), member.name.isEmpty ? "unstarted" : "started",
                member.name.listItem,
                member.peerUrls.joined(separator: ","), member.clientUrls.joined(separator: ","),
                "\(member.isLearner)",
            ]
        }
    }

    func writeFields(_ printer: Printer) {
        printer.header(header)
        for member in members {
            printer.identity("ID", member.id)
            printer.field("Name", goQuoted(member.name))
            for url in member.peerUrls { printer.field("PeerURL", goQuoted(url)) }
            for url in member.clientUrls { printer.field("ClientURL", goQuoted(url)) }
            printer.field("IsLearner", member.isLearner)
            printer.line("")
        }
    }

    func writeJSON(_ json: inout JSONWriter, isHex: Bool) {
        json.object { json in
            if hasHeader { json.header(header, isHex: isHex) }
            json.array("members", omitEmpty: members) { $0.member(nil, $1, isHex: isHex) }
        }
    }
}

/// The answer to `member add`. Its line says what was asked for, also of a voter that enters as a learner:
/// scripts look for ` added to cluster `.
struct MemberAddition: Answer {
    let response: MemberAddResponse
    let isLearner: Bool

    var message: (any Message)? { response }

    func writeSimple(_ printer: Printer) {
        let added = isLearner ? "added as learner" : "added"
        printer.line(
            "Member \(wide(response.member.id)) \(added) to cluster \(wide(response.header.clusterID))")
    }

    func writeJSON(_ json: inout JSONWriter, isHex: Bool) {
        json.object { json in
            if response.hasHeader { json.header(response.header, isHex: isHex) }
            if response.hasMember { json.member("member", response.member, isHex: isHex) }
            json.array("members", omitEmpty: response.members) { $0.member(nil, $1, isHex: isHex) }
        }
    }
}

/// An answer to a change of one member.
protocol MemberList: Headed { var members: [Member] { get } }

extension MemberRemoveResponse: MemberList {}
extension MemberUpdateResponse: MemberList {}
extension MemberPromoteResponse: MemberList {}

struct MemberChange<Response: MemberList>: Answer {
    let response: Response
    let member: UInt64
    let change: String

    init(_ response: Response, _ member: UInt64, _ change: String) {
        self.response = response
        self.member = member
        self.change = change
    }

    var message: (any Message)? { response }

    func writeSimple(_ printer: Printer) {
        printer.line("Member \(wide(member)) \(change) cluster \(wide(response.header.clusterID))")
    }

    func writeJSON(_ json: inout JSONWriter, isHex: Bool) {
        json.object { json in
            if response.hasHeader { json.header(response.header, isHex: isHex) }
            json.array("members", omitEmpty: response.members) { $0.member(nil, $1, isHex: isHex) }
        }
    }
}

/// In hexadecimal digits, with blanks before them where they are fewer than 16.
private func wide(_ number: UInt64) -> String {
    let digits = String(number, radix: 16)
    return String(repeating: " ", count: 16 - digits.count) + digits
}

extension JSONWriter {
    fileprivate mutating func member(_ name: String?, _ member: Member, isHex: Bool) {
        object(name) { json in
            json.identity("ID", member.id, isHex: isHex)
            json.text("name", omitEmpty: member.name)
            json.texts("peerURLs", omitEmpty: member.peerUrls)
            json.texts("clientURLs", omitEmpty: member.clientUrls)
            json.flag("isLearner", omitEmpty: member.isLearner)
        }
    }
}
