import Glibc
import Logging
import TestSupport
import Testing

@testable import Telemetry

@Suite struct LogTests {
    private let moment = LogTime(milliseconds: 1_795_338_354_312, offset: 0)

    private func line(_ format: LogFormat, _ fields: Logger.Metadata, _ message: String = "ready") -> String {
        format.line(
            LogLine(
                level: .warning, time: moment, caller: "Server/Daemon.swift:7", message: message,
                fields: fields))
    }

    @Test func `a JSON line is zap's`() {
        let fields: Logger.Metadata = [
            "took": .stringConvertible(Duration.milliseconds(1500)), "count": .stringConvertible(3),
            "ok": .stringConvertible(true), "address": "127.0.0.1:2379", "ratio": .stringConvertible(0.5),
            "urls": .array(["http://a:1", "http://b:2"]), "map": .dictionary(["b": "2", "a": "1"]),
        ]
        #expect(
            line(.json, fields)
                == #"{"level":"warn","ts":"2026-11-22T09:05:54.312Z","caller":"Server/Daemon.swift:7","#
                + #""msg":"ready","address":"127.0.0.1:2379","count":3,"map":{"a":"1","b":"2"},"ok":true,"#
                + #""ratio":0.5,"took":"1.5s","urls":["http://a:1","http://b:2"]}"# + "\n")
    }

    @Test func `text from outside cannot break a line`() {
        #expect(
            line(.json, ["k\"": "a\nb\u{01}\u{7f}\u{1b}[0m\\"], "\"\t\r").hasSuffix(
                #""msg":"\"\t\r","k\"":"a\nb\u0001\u007f\u001b[0m\\"}"# + "\n"))
    }

    @Test func `a console line has tabs and its fields as JSON`() {
        #expect(
            line(.console, ["b": .stringConvertible(1), "a": "x"])
                == "2026-11-22T09:05:54.312Z\twarn\tServer/Daemon.swift:7\tready\t{\"a\": \"x\", \"b\": 1}\n")
        #expect(line(.console, [:]) == "2026-11-22T09:05:54.312Z\twarn\tServer/Daemon.swift:7\tready\n")
    }

    @Test(arguments: [
        (0, 0, "1970-01-01T00:00:00.000Z"), (951_782_400, 0, "2000-02-29T00:00:00.000Z"),
        (1_795_338_354, 60, "2026-11-22T10:05:54.000+0100"),
        (1_795_338_354, -570, "2026-11-21T23:35:54.000-0930"), (-1, 0, "1969-12-31T23:59:59.000Z"),
        (4_107_542_399, 0, "2100-02-28T23:59:59.000Z"), (4_107_542_400, 0, "2100-03-01T00:00:00.000Z"),
    ])
    func `a moment prints in its zone`(seconds: Int, offset: Int, text: String) {
        #expect(LogTime(milliseconds: seconds * 1000, offset: offset * 60).text == text)
    }

    @Test func `lines of many threads arrive whole and above the threshold only`() async throws {
        let scratch = Scratch()
        let path = scratch.path + "/file"
        let sink = try LogSink([path])
        var logger = Logger(label: "test") { _ in
            ZapLogHandler(sink: sink, format: .json, level: LogLevel.threshold("info") ?? .info)
        }
        logger[metadataKey: "member"] = "m"
        logger.debug("never seen")
        for number in 0..<500 { logger.info("line", metadata: ["n": .stringConvertible(number)]) }
        logger.error("last", metadata: ["member": "other"])
        sink.flush()
        let lines = text(readFile(path)).split(separator: "\n")
        #expect(lines.count == 501)
        #expect(lines.allSatisfy { $0.hasPrefix("{\"level\":") && $0.hasSuffix("}") })
        #expect(lines[499].hasSuffix(#""msg":"line","member":"m","n":499}"#))
        #expect(lines[499].contains(#""caller":"TelemetryTests/LogTests.swift:"#))
        #expect(lines[500].hasSuffix(#""msg":"last","member":"other"}"#))
    }

    @Test func `an output that hangs drops and counts lines, and holds up neither callers nor other outputs`()
        throws
    {
        let scratch = Scratch()
        let (hanging, file) = (scratch.path + "/pipe", scratch.path + "/file")
        try #require(mkfifo(hanging, 0o600) == 0)
        // It stays open, because the sink's thread lives on.
        let reader = open(hanging, O_RDWR | O_CLOEXEC)
        let sink = try LogSink([hanging, file], pendingBytesMax: 100_000) { "dropped \($0)\n" }
        let line = String(repeating: "x", count: 99_999) + "\n"
        for count in 1...20 {
            sink.write(line, .info)
            for _ in 0..<1000 {
                if readFile(file).count == count * 100_000 { break }
                sink.flush(timeoutMilliseconds: 10)
            }
            try #require(readFile(file).count == count * 100_000)
        }
        var (told, buffer) = ([UInt8](), [UInt8](repeating: 0, count: 1 << 16))
        var (written, dropped) = (0, 0)
        while written + dropped < 20 {
            let count = read(reader, &buffer, buffer.count)
            told += buffer[..<count]
            let lines = told.split(separator: 10, omittingEmptySubsequences: false).dropLast()
            written = lines.count { $0.count == 99_999 }
            dropped = lines.compactMap { Int(text(Array($0.dropFirst(8).prefix(9)))) }.reduce(0, +)
        }
        #expect(dropped > 0 && sink.dropped.value == dropped && written + dropped == 20)
    }

    @Test func `lines that a full disk refuses are counted`() throws {
        let sink = try LogSink(["/dev/full"])
        sink.write("one\n", .info)
        sink.write("two\nthree\n", .info)
        sink.flush()
        #expect(sink.dropped.value == 3)
    }

    @Test(arguments: [false, true])
    func `a full file is set aside, and the newest of those are kept`(compresses: Bool) throws {
        let scratch = Scratch()
        let path = scratch.path + "/file"
        var rotation = LogRotation()
        rotation.bytesMax = 1000
        rotation.filesMax = 2
        rotation.compresses = compresses
        let file = try RotatingFile(path, rotation)
        func others() -> [String] { scratch.names.filter { $0.hasPrefix("file-") }.sorted() }
        for number in 0..<50 {
            let line = "line \(number) \(String(repeating: "x", count: 91))\n"
            _ = unsafe write(file.descriptor(forBytes: line.utf8.count), line, line.utf8.count)
        }
        #expect(text(readFile(path)).hasPrefix("line 4"))
        #expect(readFile(path).count <= 1000)
        file.cleanUp()
        #expect(others().count == 2)
        #expect(others().allSatisfy { $0.hasSuffix(".gz") == compresses })
    }

    @Test func `files that are set aside within a millisecond do not replace each other`() throws {
        let scratch = Scratch()
        var rotation = LogRotation()
        (rotation.bytesMax, rotation.compresses) = (1, true)
        let file = try RotatingFile(scratch.path + "/file", rotation)
        for _ in 0...100 {
            _ = unsafe write(file.descriptor(forBytes: 1), "x", 1)
            file.cleanUp()
        }
        #expect(scratch.names.filter { $0.hasSuffix(".gz") }.count == 100)
    }

    @Test func `an output that cannot be opened is named`() {
        #expect(throws: LogOutputError(name: "/nonexistent/log", number: ENOENT)) {
            try LogSink(["/nonexistent/log"])
        }
    }

    @Test func `zap's level names have thresholds`() {
        #expect(LogLevel.threshold("debug") == .trace)
        #expect(LogLevel.threshold("WARN") == .warning)
        #expect(LogLevel.threshold("panic") == .critical)
        #expect(LogLevel.threshold("loud") == nil)
    }
}

@Suite struct JournalEntryTests {
    /// What systemd's journal would read: the datagram, or the file that came in place of its bytes.
    private func received(_ line: String) throws -> [UInt8] {
        var ends: [Int32] = [0, 0]
        try #require(unsafe socketpair(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0, &ends) == 0)
        defer { for end in ends { close(end) } }
        #expect(JournalEntry(line, priority: 4).send(to: ends[0]) == 0)
        var buffer = [UInt8](repeating: 0, count: 1 << 20)
        var control = [UInt64](repeating: 0, count: 4)
        return unsafe buffer.withUnsafeMutableBytes { bytes in
            unsafe control.withUnsafeMutableBytes { rights in
                var part = unsafe iovec(iov_base: bytes.baseAddress, iov_len: bytes.count)
                var message = unsafe msghdr()
                return unsafe withUnsafeMutablePointer(to: &part) { parts in
                    unsafe message.msg_iov = parts
                    unsafe message.msg_iovlen = 1
                    unsafe message.msg_control = rights.baseAddress
                    unsafe message.msg_controllen = rights.count
                    var count = unsafe recvmsg(ends[1], &message, 0)
                    if count == 0 {
                        // The descriptor follows the head of 16 bytes.
                        let file = unsafe rights.load(fromByteOffset: 16, as: Int32.self)
                        defer { close(file) }
                        count = unsafe pread(file, bytes.baseAddress, bytes.count, 0)
                    }
                    return unsafe Array(bytes.prefix(max(0, count)))
                }
            }
        }
    }

    @Test func `a line with a line feed in it follows its length`() throws {
        let head = "PRIORITY=4\nSYSLOG_IDENTIFIER=etcd\nMESSAGE"
        #expect(try received("one\n") == Array((head + "=one\n").utf8))
        #expect(try received("a\nb\n") == Array((head + "\n\u{3}\0\0\0\0\0\0\0a\nb\n").utf8))
    }

    @Test func `a line above the limit of a datagram arrives whole`() throws {
        let text = String(repeating: "x", count: 700_000)
        #expect(try received(text).suffix(700_009) == Array("MESSAGE=\(text)\n".utf8)[...])
    }
}

@Suite struct ServiceNotifierTests {
    /// A bound datagram socket that plays systemd.
    private func receive(at name: String, _ act: () -> Void) -> String? {
        let descriptor = socket(AF_UNIX, Int32(SOCK_DGRAM.rawValue), 0)
        defer { close(descriptor) }
        var address = sockaddr_un()
        address.sun_family = sa_family_t(AF_UNIX)
        var bytes = Array(name.utf8)
        let isAbstract = bytes[0] == UInt8(ascii: "@")
        if isAbstract { bytes[0] = 0 }
        unsafe withUnsafeMutableBytes(of: &address.sun_path) { unsafe $0.copyBytes(from: bytes) }
        let length = socklen_t(2 + bytes.count + (isAbstract ? 0 : 1))
        let result = unsafe withUnsafePointer(to: &address) { pointer in
            unsafe pointer.withMemoryRebound(to: sockaddr.self, capacity: 1) {
                unsafe bind(descriptor, $0, length)
            }
        }
        guard result == 0 else { return nil }
        act()
        var buffer = [UInt8](repeating: 0, count: 64)
        let count = unsafe buffer.withUnsafeMutableBytes {
            unsafe recv(descriptor, $0.baseAddress, $0.count, Int32(MSG_DONTWAIT))
        }
        return count < 0 ? nil : String(decoding: buffer[..<count], as: UTF8.self)
    }

    @Test func `readiness reaches a socket file and an abstract socket`() throws {
        let scratch = Scratch()
        let path = scratch.path + "/socket"
        var outcome = ServiceNotifier.Outcome.notAsked
        let ready = receive(at: path) { outcome = ServiceNotifier.ready(socket: path) }
        #expect(outcome == .sent)
        #expect(ready == "READY=1")
        let name = "@telemetry-test-\(getpid())"
        let received = receive(at: name) { outcome = ServiceNotifier.stopping(socket: name) }
        #expect(outcome == .sent)
        #expect(received == "STOPPING=1")
        let extended = receive(at: name) { outcome = ServiceNotifier.starting(socket: name, for: 60) }
        #expect(extended == "EXTEND_TIMEOUT_USEC=60000000")
    }

    @Test func `without a socket nothing is sent, a dead one is told`() {
        #expect(ServiceNotifier.ready(socket: nil) == .notAsked)
        #expect(ServiceNotifier.ready(socket: "") == .notAsked)
        #expect(ServiceNotifier.ready(socket: "/nonexistent/notify") == .failed(ENOENT))
        #expect(ServiceNotifier.ready(socket: "relative") == .failed(EINVAL))
    }
}
