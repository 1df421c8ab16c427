import EtcdAPI
import SwiftProtobuf
import Wire

/// The keys that clients have stored by etcd's v2 API, which is not served here.
///
/// Only paths are followed. So a key stays if it has expired or was deleted on a condition, until a deletion
/// without a condition names it; etcd logs one even if the key is gone.
package struct Version2Keys: Sendable {
    /// A request in the log that creates or deletes keys.
    package struct Write: Sendable {
        fileprivate enum Kind { case creation, deletion, recursiveDeletion }

        fileprivate let kind: Kind
        fileprivate let path: [String]

        /// Deeper paths are cut here, which bounds the recursion.
        private static let depthMax = 32

        /// Nil for the data of any other entry. Source: etcd server/etcdserver/apply_v2.go.
        package init?(entry bytes: borrowing RawSpan) {
            guard let outer = try? EntryRequest(decoding: bytes), let at = outer.version2Range(in: bytes),
                let request = try? V2Request(serializedBytes: bytes.copied(at)), request.path.hasPrefix("/1/")
            else { return nil }
            let names = request.path.dropFirst(3).split(separator: "/", maxSplits: Self.depthMax)
            let isConditional = request.prevIndex > 0 || !request.prevValue.isEmpty
            switch request.method {
            case "PUT" where request.hasPrevExist ? !request.prevExist : !isConditional, "POST":
                kind = .creation
            case "DELETE" where !isConditional: kind = request.recursive ? .recursiveDeletion : .deletion
            default: return nil
            }
            // The name of a key that POST creates is a counter of the store, which is not known here.
            path = names.map(String.init) + (request.method == "POST" ? ["*"] : [])
        }
    }

    private var children: [String: Version2Keys] = [:]

    /// No keys.
    package init() {}

    /// The keys in the v2 store of an etcd's snapshot.
    package init(etcdStore json: [UInt8]) {
        self.init(JSONValue(parsing: json)?["Root"]?.child("1"))
    }

    private init(_ node: JSONValue?) { children = node?.children.mapValues { Version2Keys($0) } ?? [:] }

    /// The keys and directories at the top, such as `/coreos.com`, in their order.
    package var names: [String] { children.keys.sorted().map { "/" + $0 } }

    package mutating func apply(_ write: Write) { apply(write.kind, at: write.path[...]) }

    private mutating func apply(_ kind: Write.Kind, at path: ArraySlice<String>) {
        guard let name = path.first else { return }
        if kind == .creation { return children[name, default: Self()].apply(kind, at: path.dropFirst()) }
        if path.count > 1 {
            children[name]?.apply(kind, at: path.dropFirst())
        } else if kind == .recursiveDeletion || children[name]?.children.isEmpty == true {
            children[name] = nil
        }
    }
}
