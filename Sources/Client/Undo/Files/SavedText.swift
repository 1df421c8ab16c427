import Glibc
import Notation
import YAML

/// The text of a file of keys as UTF-8, read in portions.
///
/// A file that was captured from a terminal has other lines around its document: prompts, and what etcdctl
/// writes to standard error. `skipToDocument` passes over those.
@safe final class SavedText {
    enum Document { case yaml, json }

    static let conflict = "git has left a merge conflict here; resolve it"
    private static let portionSize = 1 << 16
    /// So many bytes tell what kind of line it is.
    private static let headSize = 256

    /// Those of the next byte.
    private(set) var line = 1
    private(set) var offset = 0
    /// Nil once it is read to its end.
    private var file: UnsafeMutablePointer<FILE>?
    private var unread: ArraySlice<UInt8> = []

    /// Reads a file, or standard input if `path` is nil.
    init(path: String?) throws(YAMLFailure) {
        unsafe file = path.map { unsafe fopen($0, "re") } ?? fdopen(dup(0), "r")
        if unsafe file == nil { throw YAMLFailure(reason: unsafe String(cString: strerror(errno))) }
        try dropByteOrderMark()
    }

    init(_ bytes: [UInt8]) throws(YAMLFailure) {
        unread = bytes[...]
        try dropByteOrderMark()
    }

    deinit { if let file = unsafe file { unsafe fclose(file) } }

    private func dropByteOrderMark() throws(YAMLFailure) {
        let start = try peek(3)
        if start.elementsEqual([0xef, 0xbb, 0xbf]) { unread.removeFirst(3) }
        if start.first ?? 0 >= 0xfe { unread = ArraySlice(fileText(Array(try peek(.max))).utf8) }
    }

    /// Returns the next bytes without taking them. They are fewer only at the end.
    func peek(_ count: Int) throws(YAMLFailure) -> ArraySlice<UInt8> {
        while unread.count < count, let open = unsafe file {
            var portion = [UInt8](repeating: 0, count: max(Self.portionSize, unread.count))
            let size = unsafe fread(&portion, 1, portion.count, open)
            if unsafe ferror(open) != 0 { throw YAMLFailure(reason: unsafe String(cString: strerror(errno))) }
            unread = (Array(unread) + portion[..<size])[...]
            if size < portion.count {
                unsafe fclose(open)
                unsafe file = nil
            }
        }
        return unread.prefix(count)
    }

    /// Takes bytes that `peek` has shown.
    func skip(_ count: Int) {
        line += unread.prefix(count).count { $0 == 0x0a }
        offset += count
        unread.removeFirst(count)
    }

    /// Takes the rest of the line with its end. It is empty only at the end of the text.
    func takeLine() throws(YAMLFailure) -> ArraySlice<UInt8> {
        var end = unread.firstIndex(of: 0x0a)
        while end == nil, unsafe file != nil {
            _ = try peek(unread.count + 1)
            end = unread.firstIndex(of: 0x0a)
        }
        let taken = unread[..<(end.map { $0 + 1 } ?? unread.endIndex)]
        (line, offset, unread) = (line + 1, offset + taken.count, unread[taken.endIndex...])
        return taken
    }

    /// Goes to the next line that may be a part of a document, and tells its kind and whether a foreign line
    /// came before. Returns nil at the end.
    func skipToDocument() throws(YAMLFailure) -> (kind: Document, followsForeignLine: Bool)? {
        var hasSkipped = false
        while case let ahead = try peek(Self.headSize), !ahead.isEmpty {
            // A shell ends the echo of a command with such bytes.
            if let size = ahead.first == 0x0d ? 1 : ahead.escapeSize {
                skip(size)
                continue
            }
            let head = ahead.prefix { $0 != 0x0a }
            if head.isConflictMarker { throw YAMLFailure(line: line, reason: Self.conflict) }
            let words = head.filter { $0 > 0x20 }
            if ["{", "["].contains(String(decoding: words, as: UTF8.self))
                || [#"{""#, "{}", "[{", "[]"].contains(where: { words.starts(with: $0.utf8) })
            {
                return (.json, hasSkipped)
            }
            if let first = words.first, first != UInt8(ascii: "#") {
                guard head.isForeignLine else { return (.yaml, hasSkipped) }
                hasSkipped = true
            }
            _ = try takeLine()
        }
        return nil
    }
}

extension ArraySlice<UInt8> {
    var isConflictMarker: Bool {
        guard let first, "<>=|".utf8.contains(first) else { return false }
        return prefix { $0 == first }.count == 7
    }

    /// The size of the sequence at its start that sets a colour, moves the cursor or switches a mode.
    var escapeSize: Int? {
        guard starts(with: [0x1b, UInt8(ascii: "[")]) else { return nil }
        return dropFirst(2).firstIndex { $0 >= 0x40 }.map { $0 - startIndex + 1 }
    }

    /// Whether no document would have the line, and nobody would take it for a key.
    fileprivate var isForeignLine: Bool {
        guard let first, first > 0x20, !#"-.%,'"}]"#.utf8.contains(first) else { return false }
        let word = String(decoding: prefix { $0 > 0x20 }, as: UTF8.self)
        return !word.hasSuffix(":") || ["Password:", "warning:", "exporting:"].contains(word)
    }
}
