import COpenSSL
import CPlatform
import Glibc
import Notation

/// The blocks of a file of certificates or keys (RFC 7468).
///
/// As in Go's encoding/pem, a block may have any label and lines of any length, and text between the blocks
/// and damaged blocks are skipped.
struct PEMFile {
    struct Block {
        let label: String
        /// Whether a password protects it: a header says so in the old form, the label in the new one.
        var isEncrypted: Bool
        var bytes: [UInt8] = []
    }

    private(set) var blocks: [Block] = []

    /// A larger file is refused. The bundles of distributions have about 200 KiB.
    private static let sizeMax = 16 << 20

    /// Reads a file. An error is about the setting `part`.
    init(_ path: String, _ part: TLSSettings.Part) throws(TLSError) {
        var open: Block?
        for line in Array(fileText(try Self.contents(path, part)).utf8).split(separator: 10) {
            if let label = Self.label(line, "BEGIN") {
                open = Block(label: label, isEncrypted: label.hasPrefix("ENCRYPTED"))
            } else if let label = Self.label(line, "END") {
                if var block = open.take(), block.label == label, let bytes = Self.decode(block.bytes) {
                    block.bytes = bytes
                    blocks.append(block)
                }
            } else if line.contains(UInt8(ascii: ":")) {
                if line.starts(with: "Proc-Type: 4,ENCRYPTED".utf8) { open?.isEncrypted = true }
            } else {
                open?.bytes += line.filter { $0 > 32 }
            }
        }
    }

    var certificates: [[UInt8]] { blocks.filter { $0.label == "CERTIFICATE" }.map(\.bytes) }

    static func contents(_ path: String, _ part: TLSSettings.Part) throws(TLSError) -> [UInt8] {
        func failure(_ call: String, _ code: Int32) -> TLSError {
            .material(part, "\(call) \(path): \(unsafe String(cString: platform_error_text(code)))")
        }
        let descriptor = unsafe open(path, O_RDONLY | O_CLOEXEC)
        guard descriptor >= 0 else { throw failure("open", errno) }
        defer { close(descriptor) }
        var contents: [UInt8] = []
        var piece = [UInt8](repeating: 0, count: 16 * 1024)
        while contents.count <= sizeMax {
            let count = unsafe read(descriptor, &piece, piece.count)
            if count == 0 { return contents }
            if count < 0, errno != EINTR { throw failure("read", errno) }
            contents += piece.prefix(max(count, 0))
        }
        throw failure("read", EFBIG)
    }

    /// The label in a line `-----BEGIN LABEL-----` or `-----END LABEL-----`.
    private static func label(_ line: ArraySlice<UInt8>, _ word: String) -> String? {
        guard line.first == UInt8(ascii: "-"), let last = line.lastIndex(where: { $0 > 32 }) else {
            return nil
        }
        let (text, start) = (line[...last].text, "-----\(word) ")
        guard text.hasPrefix(start), text.hasSuffix("-----") else { return nil }
        return String(text.dropFirst(start.count).dropLast(5))
    }

    private static func decode(_ base64: [UInt8]) -> [UInt8]? {
        var bytes = [UInt8](repeating: 0, count: base64.count)
        let count = Int(unsafe EVP_DecodeBlock(&bytes, base64, Int32(base64.count)))
        let padding = base64.suffix(2).count { $0 == UInt8(ascii: "=") }
        return count < padding ? nil : Array(bytes[..<(count - padding)])
    }

    /// The serial numbers of all revocation lists in a file (one in DER, or any number in PEM), or nil when
    /// it has none.
    static func revokedSerials(_ path: String) -> Set<[UInt8]>? {
        guard let file = unsafe BIO_new_file(path, "r") else { return nil }
        defer {
            unsafe BIO_free(file)
            ERR_clear_error()
        }
        var lists = 0
        var serials: Set<[UInt8]> = []
        func add(_ list: OpaquePointer) {
            lists += 1
            for place in 0..<(unsafe openssl_revoked_count(list)) {
                unsafe serials.insert(serial(openssl_revoked_serial(list, place)))
            }
            unsafe X509_CRL_free(list)
        }
        while let list = unsafe PEM_read_bio_X509_CRL(file, nil, nil, nil) { unsafe add(list) }
        if lists == 0 {
            unsafe openssl_rewind(file)
            if let list = unsafe d2i_X509_CRL_bio(file, nil) { unsafe add(list) }
        }
        return lists > 0 ? serials : nil
    }

    /// The bytes of the number, without its sign.
    static func serial(_ number: UnsafePointer<ASN1_INTEGER>?) -> [UInt8] {
        guard let number = unsafe number else { return [] }
        return unsafe Array(
            UnsafeBufferPointer(start: ASN1_STRING_get0_data(number), count: Int(ASN1_STRING_length(number))))
    }
}
