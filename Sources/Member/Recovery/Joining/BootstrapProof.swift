/// The proof that all members of a cluster were empty at one moment, and have agreed on what to bootstrap.
package struct BootstrapProof: Equatable, Sendable {
    /// The tickets that their volumes had then.
    let tickets: [UInt64]
    let origin: String

    /// The tickets in hexadecimal with commas between them, a space, and the origin.
    package var text: String { tickets.map { String($0, radix: 16) }.joined(separator: ",") + " " + origin }
}

extension BootstrapProof {
    /// Reads `text`.
    package init?(_ text: some StringProtocol) {
        let parts = String(text).split(separator: " ", maxSplits: 1)
        guard parts.count == 2 else { return nil }
        tickets = parts[0].split(separator: ",").compactMap { UInt64($0, radix: 16) }
        origin = String(parts[1])
    }
}
