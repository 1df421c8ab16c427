import COpenSSL
import CPlatform
import FileOwner
import Glibc
import Net

/// Makes certificates that are signed by their own key only, for members whose operator wants encryption and
/// no check of identities (--auto-tls).
package enum SelfSigned {
    /// Writes `cert.pem` and `key.pem` into `directory`, unless both exist, are valid for another day, and
    /// name some host. The directory is created if it is missing. `hosts` are the names and addresses that
    /// the certificate is valid for.
    ///
    /// The key is an ECDSA key on P-521 and the organisation is `etcd`, as in the certificates that etcd
    /// makes (client/pkg/transport).
    package static func make(
        in directory: String, hosts: [String], years: UInt
    ) throws(TLSError) -> (certificate: String, key: String) {
        openssl_start()
        let (certificate, key) = ("\(directory)/cert.pem", "\(directory)/key.pem")
        if holds(certificate, needsNames: !hosts.isEmpty), unsafe access(key, R_OK) == 0 {
            return (certificate, key)
        }
        ERR_clear_error()
        guard makeDirectories(directory) else { throw problem("mkdir \(directory)") }
        guard let pair = unsafe openssl_make_key("P-521"), let made = unsafe X509_new() else {
            throw .library("no key could be made")
        }
        defer {
            unsafe EVP_PKEY_free(pair)
            unsafe X509_free(made)
        }
        guard unsafe fill(made, hosts, years), unsafe X509_set_pubkey(made, pair) == 1,
            unsafe X509_sign(made, pair, EVP_sha512()) > 0
        else { throw .library("no certificate could be made for \(hosts.joined(separator: ","))") }
        unsafe try write(key) { unsafe PEM_write_bio_PrivateKey($0, pair, nil, nil, 0, nil, nil) }
        unsafe try write(certificate) { unsafe PEM_write_bio_X509($0, made) }
        return (certificate, key)
    }

    private static func holds(_ file: String, needsNames: Bool) -> Bool {
        guard let encoded = try? PEMFile(file, .certificate).certificates.first,
            let certificate = try? Certificate(encoded)
        else { return false }
        let lacksNames = needsNames && certificate.extensions.names == nil
        return certificate.notAfter > Int64(time(nil)) + 86_400 && !lacksNames
    }

    private static func fill(_ certificate: OpaquePointer, _ hosts: [String], _ years: UInt) -> Bool {
        var serial = [UInt8](repeating: 0, count: 16)
        guard unsafe RAND_bytes(&serial, 16) == 1 else { return false }
        serial[0] &= 0x7f
        let number = unsafe BN_bin2bn(serial, 16, nil)
        defer { unsafe BN_free(number) }
        let name = unsafe X509_get_subject_name(certificate)
        let organization = Array("etcd".utf8)
        let days = Int32(clamping: min(years, 1000) * 365)
        return unsafe X509_set_version(certificate, 2) == 1
            && BN_to_ASN1_INTEGER(number, X509_get_serialNumber(certificate)) != nil
            && X509_gmtime_adj(X509_getm_notBefore(certificate), 0) != nil
            && X509_time_adj_ex(X509_getm_notAfter(certificate), days, 0, nil) != nil
            && X509_NAME_add_entry_by_txt(
                name, "O", MBSTRING_UTF8, organization, Int32(organization.count), -1, 0) == 1
            && X509_set_issuer_name(certificate, name) == 1
            && add(NID_key_usage, "critical,digitalSignature,keyEncipherment", to: certificate)
            && add(NID_ext_key_usage, "serverAuth,clientAuth", to: certificate)
            && add(NID_basic_constraints, "critical,CA:FALSE", to: certificate)
            && addNames(hosts, to: certificate)
    }

    private static func addNames(_ hosts: [String], to certificate: OpaquePointer) -> Bool {
        let names = hosts.map { (IPAddress(text: $0) == nil ? "DNS:" : "IP:") + $0 }
        return unsafe names.isEmpty
            || add(NID_subject_alt_name, names.joined(separator: ","), to: certificate)
    }

    private static func add(_ kind: Int32, _ value: String, to certificate: OpaquePointer) -> Bool {
        guard let made = unsafe X509V3_EXT_conf_nid(nil, nil, kind, value) else { return false }
        defer { unsafe X509_EXTENSION_free(made) }
        return unsafe X509_add_ext(certificate, made, -1) == 1
    }

    /// Writes a file that only its owner can read. It gets its name when it is complete.
    private static func write(_ path: String, _ body: (OpaquePointer) -> Int32) throws(TLSError) {
        let draft = path + ".tmp"
        unsafe unlink(draft)
        let descriptor = unsafe open(draft, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0o600)
        guard descriptor >= 0, let file = unsafe BIO_new_fd(descriptor, 1) else {
            throw problem("open \(draft)")
        }
        leaveToOwner(draft)
        let isWritten = unsafe body(file) == 1
        unsafe BIO_free(file)
        guard isWritten, unsafe rename(draft, path) == 0 else { throw problem("write \(path)") }
    }

    private static func makeDirectories(_ path: String) -> Bool {
        func make() -> Bool {
            guard unsafe mkdir(path, 0o700) == 0 else { return errno == EEXIST }
            leaveToOwner(path)
            return true
        }
        if make() { return true }
        guard errno == ENOENT, let slash = path.lastIndex(of: "/"), slash != path.startIndex else {
            return false
        }
        return makeDirectories(String(path[..<slash])) && make()
    }

    private static func problem(_ call: String) -> TLSError {
        .material(.certificate, "\(call): \(unsafe String(cString: platform_error_text(errno)))")
    }
}
