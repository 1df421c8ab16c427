import COpenSSL
import Glibc
import TestSupport

/// Certificates for one test, in a directory that is removed with this object.
final class Certificates {
    private let scratch = Scratch()
    var directory: String { scratch.path }
    private(set) var authority: Pair
    private var serial = 1

    /// A certificate and its key, as PEM files.
    struct Pair {
        let certificate: String
        let key: String
        fileprivate let x509: OpaquePointer
        fileprivate let pkey: OpaquePointer
    }

    /// With an authority, self-signed, in `authority`.
    init() {
        authority = Self.make("authority", in: scratch.path, serial: 1, names: nil, days: 1, signer: nil)
    }

    /// A certificate that the authority signs; `names` as OpenSSL writes them: `DNS:a,IP:127.0.0.1`. A
    /// negative number of days makes one that is over. `through`: an authority between, which stands behind
    /// it in its file.
    func pair(_ name: String, names: String?, days: Int = 1, through between: Pair? = nil) -> Pair {
        serial += 1
        let made = Self.make(
            name, in: directory, serial: serial, names: names, days: days, signer: between ?? authority)
        if let between {
            let file = BIO_new_file(made.certificate, "a")
            PEM_write_bio_X509(file, between.x509)
            BIO_free(file)
        }
        return made
    }

    /// An authority that the first one has signed.
    func lesserAuthority() -> Pair {
        serial += 1
        return Self.make(
            "between", in: directory, serial: serial, names: nil, days: 1, signer: authority,
            isAuthority: true)
    }

    private static func make(
        _ name: String, in directory: String, serial: Int, names: String?, days: Int, signer: Pair?,
        isAuthority: Bool = false
    ) -> Pair {
        let key = makeKey()
        guard let certificate = X509_new() else { fatalError("no memory for a certificate") }
        X509_set_version(certificate, 2)
        ASN1_INTEGER_set(X509_get_serialNumber(certificate), serial)
        X509_gmtime_adj(X509_getm_notBefore(certificate), -86_400 * 30)
        X509_gmtime_adj(X509_getm_notAfter(certificate), 86_400 * days)
        X509_set_pubkey(certificate, key)
        // Authorities of two tests are told apart by their names.
        let subject = "\(name) of \(directory)".suffix(60)
        X509_NAME_add_entry_by_txt(
            X509_get_subject_name(certificate), "CN", MBSTRING_ASC, Array(subject.utf8),
            Int32(subject.utf8.count), -1, 0)
        X509_set_issuer_name(certificate, X509_get_subject_name(signer?.x509 ?? certificate))
        if signer == nil || isAuthority { add(NID_basic_constraints, "critical,CA:TRUE", to: certificate) }
        if let names { add(NID_subject_alt_name, names, to: certificate) }
        guard X509_sign(certificate, signer?.pkey ?? key, nil) > 0 else { fatalError("not signed") }
        let (path, keyPath) = ("\(directory)/\(name).crt", "\(directory)/\(name).key")
        let file = BIO_new_file(path, "w")
        PEM_write_bio_X509(file, certificate)
        BIO_free(file)
        let keyFile = BIO_new_file(keyPath, "w")
        PEM_write_bio_PrivateKey(keyFile, key, nil, nil, 0, nil, nil)
        BIO_free(keyFile)
        return Pair(certificate: path, key: keyPath, x509: certificate, pkey: key)
    }

    /// The pair's key once more, encrypted: nobody must be asked for the password.
    func locked(_ pair: Pair, password: String) -> String {
        let path = "\(directory)/locked.key"
        let file = BIO_new_file(path, "w")
        let secret = Array(password.utf8)
        PEM_write_bio_PrivateKey(file, pair.pkey, EVP_aes_128_cbc(), secret, Int32(secret.count), nil, nil)
        BIO_free(file)
        return path
    }

    /// A list of the authority's that revokes these.
    func revoke(_ pairs: [Pair], isPEM: Bool) -> String {
        let path = "\(directory)/revoked.crl"
        guard let list = X509_CRL_new(), let now = X509_gmtime_adj(nil, 0) else { fatalError("no list") }
        X509_CRL_set_version(list, 1)
        X509_CRL_set_issuer_name(list, X509_get_subject_name(authority.x509))
        X509_CRL_set1_lastUpdate(list, now)
        for pair in pairs {
            let revoked = X509_REVOKED_new()
            X509_REVOKED_set_serialNumber(revoked, X509_get_serialNumber(pair.x509))
            X509_REVOKED_set_revocationDate(revoked, now)
            X509_CRL_add0_revoked(list, revoked)
        }
        X509_CRL_sign(list, authority.pkey, nil)
        let file = BIO_new_file(path, "w")
        _ = isPEM ? PEM_write_bio_X509_CRL(file, list) : i2d_X509_CRL_bio(file, list)
        BIO_free(file)
        ASN1_TIME_free(now)
        X509_CRL_free(list)
        return path
    }

    private static func makeKey() -> OpaquePointer {
        var key: OpaquePointer?
        let making = EVP_PKEY_CTX_new_id(EVP_PKEY_ED25519, nil)
        EVP_PKEY_keygen_init(making)
        EVP_PKEY_keygen(making, &key)
        EVP_PKEY_CTX_free(making)
        guard let key else { fatalError("no key") }
        return key
    }

    private static func add(_ kind: Int32, _ value: String, to certificate: OpaquePointer) {
        guard let made = X509V3_EXT_conf_nid(nil, nil, kind, value) else { fatalError("bad extension") }
        X509_add_ext(certificate, made, -1)
        X509_EXTENSION_free(made)
    }
}
