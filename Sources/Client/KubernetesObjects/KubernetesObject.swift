import Wire

/// An object that Kubernetes' apiserver has stored as protobuf.
///
/// The value is `k8s\0` and a message `runtime.Unknown`. Its field 1 has the `apiVersion` and the kind, and
/// its field 2 the object. Source: k8s.io/apimachinery, pkg/runtime/generated.proto.
package struct KubernetesObject: Sendable {
    private static let magic = Array("k8s\0".utf8)

    package let kind: String
    private let root: Node

    /// Nil for any other value, also for an object that is damaged, too deep or has too many fields.
    package init?(_ value: [UInt8]) {
        guard value.starts(with: Self.magic),
            let envelope = try? Fields(decoding: Array(value.dropFirst(Self.magic.count))),
            let type = envelope.message(1), envelope.has(2)
        else { return nil }
        kind = String(decoding: type.bytes(2), as: UTF8.self).oneLine
        let schema = Schema.message(apiVersion: String(decoding: type.bytes(1), as: UTF8.self), kind: kind)
        guard var body = try? MessageReader.read(envelope.bytes(2), as: schema) else { return nil }
        // kubectl leaves them out too. They are often longer than all the rest.
        body["metadata"]?["managedFields"] = nil
        let head = [
            Node.Entry(name: "apiVersion", value: .text(type.bytes(1))),
            Node.Entry(name: "kind", value: .text(type.bytes(2))),
        ]
        root = .map(head + body.entries)
    }

    /// Whether a value begins as a Secret does. It may be damaged further on, or be stored as JSON.
    package static func isSecret(_ value: [UInt8]) -> Bool {
        ["k8s\0\n\u{c}\n\u{2}v1\u{12}\u{6}Secret", #"{"kind":"Secret","apiVersion":"v1""#]
            .contains { value.starts(with: $0.utf8) }
    }

    /// `namespace/name`, or the name alone.
    package var name: String {
        let parts = ["namespace", "name"].compactMap { field -> String? in
            guard case .text(let bytes) = root["metadata"]?[field] else { return nil }
            return String(decoding: bytes, as: UTF8.self).oneLine
        }
        return parts.joined(separator: "/")
    }

    /// The fields under the names that kubectl shows, without a line feed at the end.
    package func yaml(showsSecrets: Bool) -> String {
        (kind == "Secret" && !showsSecrets ? withoutSecrets : root).lines.joined(separator: "\n")
    }

    /// Annotations are hidden too, because `kubectl apply` keeps a copy of the data in one.
    private var withoutSecrets: Node {
        let open = ["apiVersion", "kind", "metadata", "type", "immutable"]
        var shown = Node.map(root.entries.map { open.contains($0.name) ? $0 : $0.hidden })
        shown["metadata"]?["annotations"] = root["metadata"]?["annotations"]?.hidden
        return shown
    }
}

extension Node {
    fileprivate var hidden: Node {
        switch self {
        case .map(let entries): .map(entries.map(\.hidden))
        case .text(let bytes), .bytes(let bytes): .literal("(hidden, \(sizeText(UInt64(bytes.count))))")
        case .literal, .list: .literal("(hidden)")
        }
    }
}

extension Node.Entry {
    fileprivate var hidden: Self { Self(name: name, value: value.hidden) }
}
