import Archive
import Doctor
import EtcdAPI
import FoundationEssentials
import Terminal
import Undo
import Wire

/// Prints the changes of `history`. They wait in batches, because each question for times reads files.
struct HistoryPrinter {
    private static let batchSize = 16 << 20

    private let printer: Printer
    private let times: RevisionTimes
    let cluster: UInt64
    private let showsDifferences: Bool
    private var batch: [Event] = []
    private var pendingSize = 0
    private var count = 0
    private var untimedCount = 0
    /// The lines of the value that was printed last.
    private var previous: [String] = []

    init(_ invocation: Invocation, _ printer: Printer, cluster: UInt64) {
        self.printer = printer
        self.cluster = cluster
        times = RevisionTimes(invocation)
        showsDifferences = !invocation[PastFlags.prefix]
    }

    var isEmpty: Bool { count == 0 && batch.isEmpty }

    mutating func add(_ change: Event) throws {
        batch.append(change)
        pendingSize += change.kv.size + MemoryLayout<Event>.stride
        if pendingSize >= Self.batchSize { try flush() }
    }

    mutating func finish() throws {
        try flush()
        if count == 0 {
            report("no changes")
        } else if times.isEmpty {
            report("\(UndoError.noTimes)")
        } else if untimedCount > 0 {
            report("the given files have no time for \(counted(untimedCount, "change"))")
        }
    }

    private mutating func flush() throws {
        let known = try times.times(of: Set(batch.map(\.kv.modRevision)), cluster: cluster)
        for (change, author) in zip(batch, try times.authors(of: batch)) {
            let time = known[change.kv.modRevision]?.description
            if printer.format == .json {
                writeJSON(change, time, author)
            } else {
                writeText(change, time, author)
            }
            if time == nil { untimedCount += 1 }
        }
        count += batch.count
        (batch, pendingSize) = ([], 0)
        printer.output.flush()
    }

    private func writeJSON(_ change: Event, _ time: String?, _ author: String?) {
        printer.output.jsonLine { json in
            json.number("revision", change.kv.modRevision)
            json.text("time", omitEmpty: time ?? "")
            json.text("author", omitEmpty: author ?? "")
            json.text("action", change.verb)
            json.pair("kv", change.kv)
        }
    }

    private mutating func writeText(_ change: Event, _ time: String?, _ author: String?) {
        let pair = change.kv
        let columns = [
            "\(pair.modRevision)", times.isEmpty ? nil : time ?? "-", change.verb, printer.word(pair.key),
            pair.lease == 0 ? nil : "(lease \(leaseText(pair.lease)))", author.map { "by " + $0 },
        ]
        printer.line(columns.compactMap(\.self).joined(separator: "  "))
        guard showsDifferences else { return }
        let present = lines(of: pair)
        for line in differences(from: previous, to: present) { printer.line("    " + line) }
        previous = present
    }

    /// Returns a value as lines of text, or as rows of hexadecimal digits if it is no text.
    private func lines(of pair: KeyValue) -> [String] {
        let value = printer.decoding?.yaml(pair.value).map { Array($0.utf8) } ?? Array(pair.value)
        guard !printer.isHex, !value.isEmpty, !value.contains(0),
            String(validating: value, as: UTF8.self) != nil
        else { return stride(from: 0, to: value.count, by: 32).map { hexText(value[$0...].prefix(32)) } }
        return value.split(separator: 0x0a, omittingEmptySubsequences: false).map {
            String(decoding: $0, as: UTF8.self).withoutControls
        }
    }
}

extension Event {
    fileprivate var verb: String { type == .delete ? "deleted" : kv.version == 1 ? "created" : "changed" }
}
