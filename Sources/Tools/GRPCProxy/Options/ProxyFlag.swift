import GoFlags
import Telemetry
import Wire

/// A flag of `etcd grpc-proxy start`, with what it says in the help.
struct ProxyFlag: Sendable {
    typealias Path<Value> = WritableKeyPath<ProxyOptions, Value> & Sendable

    enum Target: Sendable {
        case text(any Path<String>)
        /// One of these words.
        case word(any Path<String>, of: [String])
        /// Separated by commas.
        case list(any Path<[String]>)
        case isSet(any Path<Bool>)
        case number(any Path<Int>, ClosedRange<Int>)
        case duration(any Path<Duration>)
    }

    let name: String
    let target: Target
    let usage: String

    init(_ name: String, _ target: Target, _ usage: String) {
        self.name = name
        self.target = target
        self.usage = usage
    }

    var kind: StartLine.Kind {
        switch target {
        case .isSet: .boolean
        case .list: .list
        case .text, .word, .number, .duration: .single
        }
    }

    /// Stores a value; false where it is none.
    func set(_ text: String, in options: inout ProxyOptions) -> Bool {
        switch target {
        case .text(let path): options[keyPath: path] = text
        case .word(let path, let words):
            guard words.contains(text) else { return false }
            options[keyPath: path] = text
        case .list(let path): options[keyPath: path] = GoValue.list(text)
        case .isSet(let path):
            guard let isSet = GoValue.boolean(text) else { return false }
            options[keyPath: path] = isSet
        case .number(let path, let range):
            guard let number = try? GoValue.signed(text), range.contains(number) else { return false }
            options[keyPath: path] = number
        case .duration(let path):
            guard let time = GoDuration.nanoseconds(text) else { return false }
            options[keyPath: path] = .nanoseconds(max(0, time))
        }
        return true
    }

    /// What the flag takes, for whoever gave something else.
    var expected: String {
        switch target {
        case .text, .list: "a text"
        case .word(_, let words): words.filter { !$0.isEmpty }.joined(separator: " or ")
        case .isSet: "true or false"
        case .number(_, let range): "a number from \(range.lowerBound) to \(range.upperBound)"
        case .duration: "a time with its unit, such as 10s or 5m"
        }
    }

    private func value(in options: ProxyOptions) -> String {
        switch target {
        case .text(let path), .word(let path, _): options[keyPath: path]
        case .list(let path): options[keyPath: path].joined(separator: ",")
        case .isSet(let path): "\(options[keyPath: path])"
        case .number(let path, _): "\(options[keyPath: path])"
        case .duration(let path): options[keyPath: path].goText
        }
    }

    /// All flags under their headings, with their defaults.
    static var help: String {
        groups.map { title, flags in
            "\(title):\n"
                + flags.map { "  --\($0.name) '\($0.value(in: ProxyOptions()))'\n    \($0.usage)\n" }.joined()
        }.joined(separator: "\n")
    }

    static func find(_ name: String) -> ProxyFlag? {
        for group in groups {
            if let flag = group.flags.first(where: { $0.name == name }) { return flag }
        }
        return nil
    }
}
