import Wire

/// The parts of a Txn that some release of etcd applies otherwise (`EtcdDifference`).
extension Transaction {
    /// The differences that do not depend on the state. `bytes` are those it was decoded from.
    func differences(in bytes: borrowing RawSpan) -> EtcdDifferences {
        var deletedFrom: [UInt8]?
        return differences(in: bytes, deletedFrom: &deletedFrom)
    }

    /// `deletedFrom` is the lowest key from which an earlier operation may have deleted all keys. `validate`
    /// refuses a put after any other deletion of its key.
    private func differences(in bytes: borrowing RawSpan, deletedFrom: inout [UInt8]?) -> EtcdDifferences {
        func lower(_ a: [UInt8]?, _ b: [UInt8]?) -> [UInt8]? {
            guard let a, let b else { return a ?? b }
            return a.lexicographicallyPrecedes(b) ? a : b
        }
        let isWide = compares.contains { !$0.rangeEnd.isEmpty || $0.target == Comparison.Target.lease }
        var found: EtcdDifferences = [
            .init(.wideComparison, if: isWide),
            .init(.missingOperand, if: !compares.allSatisfy(\.hasOperand)),
        ]
        let before = deletedFrom
        for branch in [success, failure] {
            var from = before
            for operation in branch {
                switch operation {
                case .put(let put) where put.ignoreValue || put.ignoreLease:
                    let key = bytes.copied(put.key)
                    let isDeleted = from.map { !key.lexicographicallyPrecedes($0) } ?? false
                    found.formUnion([.init(.keepingPut), .init(.keepingDeletedKey, if: isDeleted)])
                case .deleteRange(let deletion) where deletion.rangeEnd == KeyInterval.openEnd:
                    from = lower(from, deletion.key)
                case .transaction(let nested):
                    found.formUnion([
                        .init(.nestedTransaction), nested.differences(in: bytes, deletedFrom: &from),
                    ])
                case .put, .deleteRange, .range, .empty: break
                }
            }
            deletedFrom = lower(deletedFrom, from)
        }
        return found
    }

    /// Whether a range in it ends at or before its start. Whether etcd finds a permission for that depends on
    /// the shape of its tree of permissions.
    var hasReversedRange: Bool {
        func isReversed(_ key: [UInt8], _ end: [UInt8]) -> Bool {
            !end.isEmpty && KeyInterval(key: key, rangeEnd: end).isEmpty
        }
        func hasOne(_ operation: Operation) -> Bool {
            switch operation {
            case .range(let query): isReversed(query.key, query.rangeEnd)
            case .deleteRange(let deletion): isReversed(deletion.key, deletion.rangeEnd)
            case .transaction(let nested): nested.hasReversedRange
            case .put, .empty: false
            }
        }
        return compares.contains { isReversed($0.key, $0.rangeEnd) } || success.contains(where: hasOne)
            || failure.contains(where: hasOne)
    }
}

extension Comparison {
    /// Whether the request has a value for its target.
    var hasOperand: Bool {
        switch operand {
        case .version: target == Target.version
        case .createRevision: target == Target.create
        case .modRevision: target == Target.mod
        case .value: target == Target.value
        case .lease: target == Target.lease
        case .none: false
        }
    }

    /// A comparison that holds exactly if this one holds for a release with `EtcdDifference.missingOperand`.
    var equalWithoutOperand: Comparison {
        if hasOperand { return self }
        let acceptsEqual = ![Relation.greater, Relation.less, Relation.notEqual].contains(result)
        var same = self
        same.target = Target.version
        same.result = acceptsEqual ? Relation.greater : Relation.less
        // No comparison of the value holds for a missing key, whose version is 0.
        same.operand = .version(target == Target.value ? 0 : -1)
        return same
    }
}
