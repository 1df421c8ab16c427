import CYAML
import Glibc
import Invariants
import Wire

/// A step through a YAML text, with the line (from 1) at which it starts.
package struct YAMLEvent {
    package enum Kind {
        case streamStart, streamEnd, documentStart
        /// It is explicit if it is the line `...`.
        case documentEnd(isExplicit: Bool)
        case alias(String)
        case scalar(YAMLScalar, anchor: String?)
        case sequenceStart(anchor: String?)
        case sequenceEnd
        case mappingStart(anchor: String?)
        case mappingEnd
    }

    package var kind: Kind
    package var line: Int

    package func failure(_ reason: String) -> YAMLFailure { YAMLFailure(line: line, reason: reason) }
}

/// A word, or a text in quotes or in a block.
package struct YAMLScalar: Equatable {
    package var text: String
    /// True for a scalar without quotes that is no block. Others are texts unless a tag says otherwise.
    package var isPlain: Bool
    /// As resolved by libyaml: `tag:yaml.org,2002:int` for `!!int`.
    package var tag: String?
    package var line: Int

    /// Returns the bytes of the text, or those that it stands for if it has the tag `!!binary`.
    package func bytes() throws(YAMLFailure) -> [UInt8] {
        guard tag == "tag:yaml.org,2002:binary" else { return Array(text.utf8) }
        if let bytes = [UInt8](base64: text.utf8.filter { $0 > 0x20 }) { return bytes }
        throw YAMLFailure(line: line, reason: "!!binary value contains invalid base64 data")
    }
}

/// Why a text is not a YAML document we take.
package struct YAMLFailure: Error, Equatable {
    /// From 1; nil: libyaml names none.
    package var line: Int?
    package var reason: String

    package init(line: Int? = nil, reason: String) { (self.line, self.reason) = (line, reason) }

    /// As Go's reader words it: `line 2: did not find expected key`.
    package var text: String { line.map { "line \($0): \(reason)" } ?? reason }
}

/// libyaml's parser over UTF-8, or UTF-16 with a byte order mark. Owns the C parser, which points into
/// itself, and the file or the copy of the text that it reads.
@safe package final class YAMLEvents {
    private let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    private var text: UnsafeMutableBufferPointer<UInt8>?
    private var file: UnsafeMutablePointer<FILE>?

    private init() {
        let initialized = unsafe yaml_parser_initialize(parser)
        invariant(initialized == 1, "libyaml cannot start to read, because there is no memory.")
    }

    package convenience init(_ bytes: some Collection<UInt8>) {
        self.init()
        // Never empty: libyaml wants an address.
        unsafe text = .allocate(capacity: bytes.count + 1)
        _ = unsafe text?.initialize(from: bytes)
        unsafe yaml_parser_set_input_string(parser, text?.baseAddress, bytes.count)
    }

    /// Reads a file in portions, or standard input if `path` is nil.
    package convenience init(path: String?) throws(YAMLFailure) {
        self.init()
        unsafe file = path.map { unsafe fopen($0, "re") } ?? fdopen(dup(0), "r")
        if unsafe file == nil { throw YAMLFailure(reason: unsafe String(cString: strerror(errno))) }
        unsafe yaml_parser_set_input_file(parser, file)
    }

    deinit {
        unsafe yaml_parser_delete(parser)
        unsafe parser.deallocate()
        unsafe text?.deallocate()
        if let file = unsafe file { unsafe fclose(file) }
    }

    /// The number of bytes that have been read.
    package var offset: Int { unsafe parser.pointee.offset }

    /// The line up to which the bytes were characters. It is that of a failure which names none.
    package var decodedLine: Int {
        let buffer = unsafe parser.pointee.buffer
        let ahead = unsafe UnsafeBufferPointer(start: buffer.pointer, count: buffer.last - buffer.pointer)
        return unsafe parser.pointee.mark.line + 1 + ahead.count { $0 == 0x0a }
    }

    /// The next event. Must not be called after the end of the stream.
    package func next() throws(YAMLFailure) -> YAMLEvent {
        var event = unsafe yaml_event_t()
        guard unsafe yaml_parser_parse(parser, &event) == 1 else { throw failure() }
        defer { unsafe yaml_event_delete(&event) }
        let line = unsafe Int(event.start_mark.line) + 1
        return YAMLEvent(kind: unsafe Self.kind(of: event, line), line: line)
    }

    private func failure() -> YAMLFailure {
        if let file = unsafe file, unsafe ferror(file) != 0 {
            return YAMLFailure(reason: unsafe String(cString: strerror(errno)))
        }
        let reason = unsafe parser.pointee.problem.map { unsafe String(cString: $0) } ?? "out of memory"
        // The part of libyaml that decodes characters counts bytes instead of lines.
        guard unsafe parser.pointee.error != YAML_READER_ERROR else { return YAMLFailure(reason: reason) }
        return unsafe YAMLFailure(line: Int(parser.pointee.problem_mark.line) + 1, reason: reason)
    }

    private static func kind(of event: yaml_event_t, _ line: Int) -> YAMLEvent.Kind {
        switch unsafe event.type {
        case YAML_STREAM_START_EVENT: return .streamStart
        case YAML_DOCUMENT_START_EVENT: return .documentStart
        case YAML_DOCUMENT_END_EVENT:
            return .documentEnd(isExplicit: unsafe event.data.document_end.implicit == 0)
        case YAML_ALIAS_EVENT: return .alias(unsafe string(event.data.alias.anchor) ?? "")
        case YAML_SCALAR_EVENT:
            let scalar = unsafe event.data.scalar
            let bytes = unsafe UnsafeBufferPointer(start: scalar.value, count: scalar.length)
            let value = unsafe YAMLScalar(
                text: String(decoding: bytes, as: UTF8.self),
                isPlain: scalar.style == YAML_PLAIN_SCALAR_STYLE, tag: string(scalar.tag), line: line)
            return .scalar(value, anchor: unsafe string(scalar.anchor))
        case YAML_SEQUENCE_START_EVENT:
            return .sequenceStart(anchor: unsafe string(event.data.sequence_start.anchor))
        case YAML_SEQUENCE_END_EVENT: return .sequenceEnd
        case YAML_MAPPING_START_EVENT:
            return .mappingStart(anchor: unsafe string(event.data.mapping_start.anchor))
        case YAML_MAPPING_END_EVENT: return .mappingEnd
        default: return .streamEnd
        }
    }

    private static func string(_ text: UnsafeMutablePointer<yaml_char_t>?) -> String? {
        unsafe text.map { unsafe String(cString: $0) }
    }
}
