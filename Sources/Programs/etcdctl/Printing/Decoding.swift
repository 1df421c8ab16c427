import KubernetesObjects

/// What `--decode` does to the values that `get` and `history` print.
struct Decoding {
    private static let decode = Flag("decode", false, "Print the objects of Kubernetes as YAML")
    private static let showSecrets = Flag(
        "show-secrets", false, "With --decode, print the data of Secrets too")
    static let flags: [any AnyFlag] = [decode, showSecrets]

    private let showsSecrets: Bool

    /// Nil without `--decode`.
    init?(_ invocation: Invocation, _ printer: Printer) throws(Exit) {
        showsSecrets = invocation[Self.showSecrets]
        guard invocation[Self.decode] else {
            if showsSecrets { throw .badArguments("--show-secrets needs --decode") }
            return nil
        }
        guard printer.format == .simple, !printer.isHex else {
            throw .badArguments("--decode is only for `--write-out=simple`, without --hex")
        }
    }

    /// Nil for a value that is no such object.
    func yaml(_ value: some Sequence<UInt8>) -> String? {
        let value = Array(value)
        if let object = KubernetesObject(value) { return object.yaml(showsSecrets: showsSecrets) }
        let isHidden = !showsSecrets && KubernetesObject.isSecret(value)
        return isHidden ? "# A Secret that is not decoded. --show-secrets prints its bytes." : nil
    }
}
