import EtcdAPI
import FoundationEssentials

/// What must be true of a key for a transaction to do its first list of operations.
///
///     [.isMissing("leader"), .version(of: "config", .equal, 3), .value(of: "state", .notEqual, "closed")]
public struct Condition: Sendable {
    public enum Relation: Sendable { case equal, notEqual, less, greater }

    let compare: Compare

    public static func value(of key: Bytes, _ relation: Relation, _ value: Bytes) -> Condition {
        Condition(key, relation, .value, .value(Data(value.array)))
    }

    /// The number of writes since the key was created; 0: it does not exist.
    public static func version(of key: Bytes, _ relation: Relation, _ version: Int64) -> Condition {
        Condition(key, relation, .version, .version(version))
    }

    /// 0: the key does not exist.
    public static func createRevision(of key: Bytes, _ relation: Relation, _ revision: Int64) -> Condition {
        Condition(key, relation, .create, .createRevision(revision))
    }

    /// 0: the key does not exist.
    public static func modRevision(of key: Bytes, _ relation: Relation, _ revision: Int64) -> Condition {
        Condition(key, relation, .mod, .modRevision(revision))
    }

    public static func lease(of key: Bytes, _ relation: Relation, _ lease: LeaseID) -> Condition {
        Condition(key, relation, .lease, .lease(lease.rawValue))
    }

    public static func exists(_ key: Bytes) -> Condition { version(of: key, .greater, 0) }
    public static func isMissing(_ key: Bytes) -> Condition { version(of: key, .equal, 0) }

    private init(
        _ key: Bytes, _ relation: Relation, _ target: Compare.CompareTarget,
        _ operand: Compare.OneOf_TargetUnion
    ) {
        var compare = Compare()
        compare.key = Data(key.array)
        compare.target = target
        compare.targetUnion = operand
        compare.result =
            switch relation {
            case .equal: .equal
            case .notEqual: .notEqual
            case .less: .less
            case .greater: .greater
            }
        self.compare = compare
    }
}
