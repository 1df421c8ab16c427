import EtcdAPI
import Wire

extension RangeResponse: Answer {
    func writeSimple(_ printer: Printer) { for pair in kvs { printer.pair(pair) } }

    func writeFields(_ printer: Printer) {
        printer.header(header)
        for pair in kvs { printer.fields(pair) }
        printer.field("More", more)
        printer.field("Count", count)
    }

    func writeFields(_ json: inout JSONWriter) {
        if hasHeader { json.header(header) }
        json.array("kvs", omitEmpty: kvs) { $0.pair(nil, $1) }
        json.flag("more", omitEmpty: more)
        json.number("count", omitEmpty: count)
    }
}

extension PutResponse: Answer {
    func writeSimple(_ printer: Printer) {
        printer.line("OK")
        if hasPrevKv { printer.pair(prevKv) }
    }

    func writeFields(_ printer: Printer) {
        printer.header(header)
        if hasPrevKv { printer.fields(prevKv, prefix: "Prev") }
    }

    func writeFields(_ json: inout JSONWriter) {
        if hasHeader { json.header(header) }
        if hasPrevKv { json.pair("prev_kv", prevKv) }
    }
}

extension DeleteRangeResponse: Answer {
    func writeSimple(_ printer: Printer) {
        printer.line("\(deleted)")
        for pair in prevKvs { printer.pair(pair) }
    }

    func writeFields(_ printer: Printer) {
        printer.header(header)
        printer.field("Deleted", deleted)
        for pair in prevKvs { printer.fields(pair, prefix: "Prev") }
    }

    func writeFields(_ json: inout JSONWriter) {
        if hasHeader { json.header(header) }
        json.number("deleted", omitEmpty: deleted)
        json.array("prev_kvs", omitEmpty: prevKvs) { $0.pair(nil, $1) }
    }
}

extension TxnResponse: Answer {
    func writeSimple(_ printer: Printer) throws {
        printer.line(succeeded ? "SUCCESS" : "FAILURE")
        for response in responses {
            printer.line("")
            try response.answer?.writeSimple(printer)
        }
    }

    func writeFields(_ printer: Printer) throws {
        printer.header(header)
        printer.field("Succeeded", succeeded)
        for response in responses { try response.answer?.writeFields(printer) }
    }

    func writeFields(_ json: inout JSONWriter) {
        if hasHeader { json.header(header) }
        json.flag("succeeded", omitEmpty: succeeded)
        json.array("responses", omitEmpty: responses) { json, response in
            json.object { json in
                json.object("Response") { json in
                    json.object(response.name) { response.answer?.writeFields(&$0) }
                }
            }
        }
    }
}

extension ResponseOp {
    fileprivate var answer: (any Answer)? {
        switch response {
        case .responseRange(let found): found
        case .responsePut(let done): done
        case .responseDeleteRange(let done): done
        case .responseTxn(let done): done
        case nil: nil
        }
    }

    fileprivate var name: String {
        switch response {
        case .responseRange: "response_range"
        case .responsePut: "response_put"
        case .responseDeleteRange: "response_delete_range"
        case .responseTxn: "response_txn"
        case nil: ""
        }
    }
}
