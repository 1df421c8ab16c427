/// The reason for which a certificate is refused, in the words that follow `x509: ` in Go's errors.
struct CertificateError: Error, Equatable {
    /// What decides the alert that the other side gets.
    enum Kind { case unknownAuthority, expired, other }

    let text: String
    let kind: Kind

    init(_ text: String, kind: Kind = .other) {
        self.text = text
        self.kind = kind
    }
}
