import CYAML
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
    /// Behind its last character. Columns count Unicode scalars from 0.
    package var end = (line: 0, column: 0)

    package init(_ kind: Kind, line: Int) { (self.kind, self.line) = (kind, line) }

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

    package init(text: String, isPlain: Bool, tag: String? = nil, line: Int) {
        (self.text, self.isPlain, self.tag, self.line) = (text, isPlain, tag, line)
    }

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
/// itself and to this object.
@safe package final class YAMLEvents {
    private let parser = UnsafeMutablePointer<yaml_parser_t>.allocate(capacity: 1)
    private let nextPortion: () throws(YAMLFailure) -> [UInt8]
    private var portion: ArraySlice<UInt8> = []
    private var readFailure: YAMLFailure?

    /// `nextPortion` gives the text piece by piece, and no bytes at its end.
    package init(nextPortion: @escaping () throws(YAMLFailure) -> [UInt8]) {
        self.nextPortion = nextPortion
        let initialized = unsafe yaml_parser_initialize(parser)
        invariant(initialized == 1, "libyaml cannot start to read, because there is no memory.")
        unsafe yaml_parser_set_input(
            parser,
            { object, buffer, size, count in
                guard let object = unsafe object else { return 0 }
                let events = unsafe Unmanaged<YAMLEvents>.fromOpaque(object).takeUnretainedValue()
                guard let bytes = events.take(size) else { return 0 }
                _ = unsafe UnsafeMutableBufferPointer(start: buffer, count: size).update(
                    fromContentsOf: bytes)
                unsafe count?.pointee = bytes.count
                return 1
            }, Unmanaged.passUnretained(self).toOpaque())
    }

    package convenience init(_ bytes: some Collection<UInt8>) {
        var rest: [UInt8]? = Array(bytes)
        self.init { rest.take() ?? [] }
    }

    deinit {
        unsafe yaml_parser_delete(parser)
        unsafe parser.deallocate()
    }

    private func take(_ countMax: Int) -> ArraySlice<UInt8>? {
        do { if portion.isEmpty { portion = try nextPortion()[...] } } catch {
            readFailure = error
            return nil
        }
        defer { portion = portion.dropFirst(countMax) }
        return portion.prefix(countMax)
    }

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
        var read = YAMLEvent(unsafe Self.kind(of: event, line), line: line)
        read.end = unsafe (Int(event.end_mark.line) + 1, Int(event.end_mark.column))
        return read
    }

    private func failure() -> YAMLFailure {
        if let readFailure { return readFailure }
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
