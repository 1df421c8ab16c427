import Glibc

/// A set of certificates in which the possible issuers of another one are looked up.
struct CertificatePool {
    private(set) var all: [Certificate] = []
    private var bySubject: [ArraySlice<UInt8>: [Certificate]] = [:]

    init(_ certificates: some Sequence<Certificate>) {
        for certificate in certificates where !contains(certificate) {
            all.append(certificate)
            bySubject[certificate.subject.encoded, default: []].append(certificate)
        }
    }

    func contains(_ certificate: Certificate) -> Bool {
        bySubject[certificate.subject.encoded]?.contains { $0.encoded == certificate.encoded } == true
    }

    /// The certificates whose subject is the issuer of `child`. Key identifiers only decide about their
    /// order.
    func possibleIssuers(of child: Certificate) -> [Certificate] {
        let named = bySubject[child.issuer.encoded] ?? []
        let wanted = child.extensions.authorityKeyID
        return named.filter { $0.extensions.keyID == wanted } + named.filter { $0.extensions.keyID != wanted }
    }
}

// Source: Go crypto/x509/root_unix.go and root_linux.go.
extension CertificatePool {
    /// The bundles of the distributions. The first one that can be read is used.
    private static let systemBundles = [
        "/etc/ssl/certs/ca-certificates.crt", "/etc/pki/tls/certs/ca-bundle.crt", "/etc/ssl/ca-bundle.pem",
        "/etc/pki/tls/cacert.pem", "/etc/pki/ca-trust/extracted/pem/tls-ca-bundle.pem", "/etc/ssl/cert.pem",
    ]
    private static let systemDirectories = ["/etc/ssl/certs", "/etc/pki/tls/certs"]

    /// The authorities that the system trusts: those of one bundle and of all files in some directories.
    /// SSL_CERT_FILE and SSL_CERT_DIR name others. They are read once, and what is unusable is left out.
    static let system: CertificatePool = {
        let bundles = variable("SSL_CERT_FILE").map { [$0] } ?? systemBundles
        let directories =
            variable("SSL_CERT_DIR")?.split(separator: ":").map(String.init) ?? systemDirectories
        let bundle = bundles.first { unsafe access($0, R_OK) == 0 }
        // Most certificates are there three times: in the bundle, in a file, and behind a link to the file.
        var seenFiles: Set<FileStamp?> = []
        var encoded: Set<[UInt8]> = []
        for file in [bundle].compactMap(\.self) + directories.flatMap(files) {
            guard seenFiles.insert(FileStamp(file)).inserted, let read = try? PEMFile(file, .authorities)
            else {
                continue
            }
            encoded.formUnion(read.certificates)
        }
        return CertificatePool(encoded.compactMap { try? Certificate($0) })
    }()

    private static func variable(_ name: String) -> String? {
        guard let value = unsafe getenv(name), unsafe value.pointee != 0 else { return nil }
        return unsafe String(cString: value)
    }

    private static func files(in directory: String) -> [String] {
        guard let stream = unsafe opendir(directory) else { return [] }
        defer { unsafe closedir(stream) }
        var paths: [String] = []
        while let entry = unsafe readdir(stream) {
            guard let name = unsafe entry.pointer(to: \.d_name) else { continue }
            let start = unsafe UnsafeRawPointer(name).assumingMemoryBound(to: CChar.self)
            paths.append("\(directory)/\(unsafe String(cString: start))")
        }
        return paths
    }
}
