import LoadGeneration
import Terminal

/// `--user name[:password]`.
struct UserOption {
    let name: String
    let password: String

    /// Asks for a password that is not given.
    init(_ text: String) throws {
        let parts = text.split(separator: ":", maxSplits: 1, omittingEmptySubsequences: false)
        name = String(parts[0])
        password = try parts.count > 1 ? String(parts[1]) : Self.asked.get()
    }

    /// Asked once, whoever needs it.
    private static let asked = Result<String, Failure> { () throws(Failure) in
        do throws(Failure) {
            return try Password.ask("Password: ") { Interruption.hasCome }
        } catch {
            throw Failure(error.description == "interrupted" ? "interrupted" : "--user: \(error)")
        }
    }
}
