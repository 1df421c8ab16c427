import Wire

/// One subject of `etcd --check`, and what was found about it.
struct CheckPoint {
    let name: String
    private(set) var findings: [(weight: Weight, text: String)] = []

    enum Weight: String {
        case fact = ""
        /// The member would serve, but the operator should know this.
        case warning = "warning: "
        /// The member would not start, or not be reached.
        case problem = "problem: "
    }

    init(_ name: String) { self.name = name }

    var isFine: Bool { !findings.contains { $0.weight == .problem } }

    /// A finding that is there already is left out: one file often has several uses.
    mutating func add(_ weight: Weight, _ text: String) {
        if !findings.contains(where: { $0.text == text }) { findings.append((weight, text)) }
    }

    /// The verdict, and a line for each finding.
    var text: String {
        let lines = findings.map { "  \($0.weight.rawValue)\(Secrets.hidden(inURLsOf: $0.text))\n" }
        return "\(name): \(isFine ? "fine" : "wrong")\n" + lines.joined()
    }
}
