import COpenSSL

@testable import TLS

/// The reader of certificates, and every check that a stranger's certificate goes through. None may trap.
///
/// The input is a certificate in DER. A changed one has no good signature, so it is made its own root, and
/// the checks of a whole chain are called directly. `tools/fuzz` makes the first inputs from x509.cnf.
@_cdecl("LLVMFuzzerTestOneInput")
public func fuzz(_ start: UnsafeRawPointer?, _ count: Int) -> CInt {
    defer { ERR_clear_error() }
    let input = unsafe [UInt8](UnsafeRawBufferPointer(start: start, count: count))
    guard let certificate = try? Certificate(input) else { return 0 }
    precondition(certificate.encoded == input)
    for host in [nil, "a.example.org", "127.0.0.1", "[::1]"] {
        for roots in [[certificate], []] {
            let end = try? ChainCheck.verify(
                [certificate, certificate], roots: CertificatePool(roots), purpose: .server, host: host,
                now: certificate.notBefore)
            precondition(end == nil || !roots.isEmpty, "nothing is trusted without a root")
        }
    }
    try? certificate.checkValidity(at: 0)
    try? certificate.checkSignature(from: certificate)
    _ = Policies.areValid(Array(repeating: certificate, count: 4))
    if let names = certificate.extensions.names { try? certificate.extensions.constraints?.check(names) }
    return 0
}
