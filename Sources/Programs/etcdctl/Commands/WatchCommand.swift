import EtcdAPI
import EtcdClient
import FoundationEssentials
import Terminal
import Wire

enum WatchFlags {
    static let interactive = Flag("interactive", short: "i", false, "Interactive mode")
    static let prefix = Flag("prefix", false, "Watch on a prefix if prefix is set")
    static let rev = Flag("rev", Int64(0), "Revision to start watching")
    static let prevKV = Flag(
        "prev-kv", false, "get the previous key-value pair before the event happens")
    static let progress = Flag(
        "progress-notify", false, "get periodic watch progress notification from server")
    static let all: [any AnyFlag] = [interactive, prefix, rev, prevKV, progress]
}

extension Etcdctl {
    static let watch = Command(
        use: "watch [options] [key or prefix] [range_end] [--] [exec-command arg1 arg2 ...]",
        short: "Watches events stream on keys or prefixes", group: .kv, flags: WatchFlags.all
    ) { invocation in
        var invocation = invocation
        if invocation[WatchFlags.interactive] { return try await watchInteractively(invocation) }
        let watch = try WatchOrder(invocation)
        let (client, printer) = try await invocation.connect()
        try await watch.run(client.watcher(watch.request), printer)
        throw Exit(.interrupted, "watch is canceled by the server")
    }

    /// Reads `watch …` and `progress` from standard input, a line each, until that ends.
    private static func watchInteractively(_ invocation: Invocation) async throws {
        var invocation = invocation
        let (client, _) = try await invocation.connect()
        var watchers: [Watcher] = []
        for await line in Input.lines() {
            let shown = String(decoding: line, as: UTF8.self)
            // A line that is no good ends nothing: the other watches go on.
            func refuse(_ reason: String) { report("Invalid command \(shown) (\(reason))") }
            let words: [[UInt8]]
            do throws(Exit) { words = try TransactionText.words(line) } catch {
                refuse(error.text ?? "")
                continue
            }
            switch words.first.map({ String(decoding: $0, as: UTF8.self) }) {
            case "watch" where words.count == 1 && environmentValue("ETCDCTL_WATCH_KEY") == nil:
                refuse("command type or key is not provided")
            case "watch":
                let watch: WatchOrder
                do throws(Exit) {
                    watch = try WatchOrder(Invocation(invocation.path, Array(words.dropFirst())))
                } catch {
                    refuse(error.text ?? "")
                    continue
                }
                let watcher = client.watcher(watch.request)
                watchers.append(watcher)
                let common = invocation
                Task {
                    do { try await watch.run(watcher, common.printer()) } catch let exit as Exit {
                        end(exit)
                    } catch {
                        report("watch was canceled (\(error))")
                    }
                }
            case "progress": for watcher in watchers { await watcher.askProgress() }
            case nil: report("Invalid command: \(shown) (watch and progress supported)")
            default: refuse("only support watch")
            }
        }
        throw Exit(.invalidInput, "error reading watch request line: EOF")
    }
}

/// What a watch command asks for, and the program that it runs for each event.
private struct WatchOrder: Sendable {
    let request: WatchCreateRequest
    let program: [[UInt8]]

    init(_ invocation: Invocation) throws(Exit) {
        let key = environmentValue("ETCDCTL_WATCH_KEY") ?? []
        let end = environmentValue("ETCDCTL_WATCH_RANGE_END") ?? []
        if key.isEmpty, !end.isEmpty {
            throw .badArguments("ETCDCTL_WATCH_KEY is empty but got ETCDCTL_WATCH_RANGE_END=\(goQuoted(end))")
        }
        let count = invocation.countBeforeDashes ?? invocation.arguments.count
        program = Array(invocation.arguments[count...])
        if invocation.countBeforeDashes != nil, program.isEmpty {
            throw .badArguments("bad number of arguments (found separator --, but no commands)")
        }
        var keys = Array(invocation.arguments[..<count])
        if !key.isEmpty {
            if !keys.isEmpty {
                throw .badArguments("bad number of arguments (found conflicting environment key)")
            }
            keys = end.isEmpty ? [key] : [key, end]
        }
        guard (1...2).contains(keys.count) else { throw .badArguments("bad number of arguments") }
        if keys.count > 1, invocation[WatchFlags.prefix] {
            throw .badArguments("`range_end` and `--prefix` are mutually exclusive")
        }
        let range = KeyRange(keys, isPrefix: invocation[WatchFlags.prefix], isFromKey: false)
        var request = WatchCreateRequest()
        request.key = Data(range.key)
        request.rangeEnd = Data(range.end)
        request.startRevision = invocation[WatchFlags.rev]
        request.prevKv = invocation[WatchFlags.prevKV]
        request.progressNotify = invocation[WatchFlags.progress]
        self.request = request
    }

    /// Prints what happens until the server ends the watch.
    func run(_ watcher: Watcher, _ printer: Printer) async throws {
        while true {
            let response = try await watcher.next()
            if response.canceled {
                report("watch was canceled (\(EtcdError(ending: response)))")
            } else if response.events.isEmpty {
                printer.line("progress notify: \(response.header.revision)")
            }
            try printer.print(response)
            if response.canceled { return }
            if program.isEmpty { continue }
            for event in response.events {
                let status = try await Subprocess.run(
                    program, variables: Self.variables(event, response.header))
                if status == 0 { continue }
                let words = program.map { goQuoted($0) }.joined(separator: " ")
                report("command [\(words)] error (exit status \(status))")
                throw Exit(.error, nil)
            }
        }
    }

    private static func variables(_ event: Event, _ header: ResponseHeader) -> [[UInt8]] {
        [
            "ETCD_WATCH_REVISION=\(header.revision)", "ETCD_WATCH_EVENT_TYPE=\(goQuoted(event.type.text))",
            "ETCD_WATCH_KEY=\(goQuoted(event.kv.key))", "ETCD_WATCH_VALUE=\(goQuoted(event.kv.value))",
        ].map { Array($0.utf8) }
    }
}

extension Event.EventType {
    fileprivate var text: String { self == .delete ? "DELETE" : "PUT" }
}

extension WatchResponse: Answer {
    func writeSimple(_ printer: Printer) {
        for event in events {
            printer.line(event.type.text)
            if event.hasPrevKv { printer.pair(event.prevKv) }
            printer.pair(event.kv)
        }
    }

    func writeFields(_ printer: Printer) {
        printer.header(header)
        for event in events {
            printer.field("Type", event.type.text)
            if event.hasPrevKv { printer.fields(event.prevKv, prefix: "Prev") }
            printer.fields(event.kv)
        }
    }

    func writeFields(_ json: inout JSONWriter) {
        json.object("Header") { $0.headerFields(header) }
        json.array("Events", events) { json, event in
            json.object { json in
                json.number("type", omitEmpty: event.type.rawValue)
                json.pair("kv", event.kv)
                if event.hasPrevKv { json.pair("prev_kv", event.prevKv) }
            }
        }
        json.number("CompactRevision", compactRevision)
        json.flag("Canceled", canceled)
        json.flag("Created", created)
        json.text("CancelReason", cancelReason)
    }
}
