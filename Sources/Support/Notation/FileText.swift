import FoundationEssentials

/// The text of a file without its byte order mark. Windows also saves files in UTF-16, whose mark begins with
/// a byte that UTF-8 never has. A byte that is no text, such as Latin-1 in a comment, becomes U+FFFD.
///
/// `String(contentsOfFile:usedEncoding:)` refuses such a byte, and it reads no pipe.
package func fileText(_ bytes: [UInt8]) -> String {
    String(bytes: bytes, encoding: bytes.first ?? 0 >= 0xfe ? .utf16 : .utf8)
        ?? String(String(decoding: bytes, as: UTF8.self).trimmingPrefix("\u{feff}"))
}
