import EtcdAPI
import EtcdClient
import FoundationEssentials
import Journal
import Wire

/// Names the plan of an import, so that a later run writes exactly that or nothing: `1041-9f86d081…`.
///
/// The digest is of the cluster, the keys and values of the file, and the revisions at which these keys, and
/// those to delete, were last changed. It needs no history, and tells nothing of the values in the store.
package struct PlanID: Equatable, CustomStringConvertible {
    let revision: Int64
    let digest: String

    package var description: String { "\(revision)-\(digest)" }

    fileprivate static let digestSize = 16
}

extension PlanID {
    package init?(parsing text: String) {
        let parts = text.split(separator: "-")
        guard parts.count == 2, let revision = Int64(parts[0]), parts[1].count == 2 * Self.digestSize else {
            return nil
        }
        self.init(revision: revision, digest: String(parts[1]))
    }
}

/// What may forbid writing the plan of an import.
package struct ImportReview {
    private static let namedKeysMax = 10

    package fileprivate(set) var id = PlanID(revision: 0, digest: "")
    /// The plan that it has to be, and the first keys that were written since that was made.
    fileprivate var reviewed: PlanID?
    private var changed: [[UInt8]] = []
    /// The first keys of the file that have a lease in the store, and so would end with it.
    private var leased: [[UInt8]] = []

    fileprivate mutating func note(_ present: Pair, isWanted: Bool) {
        if present.modRevision > reviewed?.revision ?? .max, changed.count < Self.namedKeysMax {
            changed.append(Array(present.key))
        }
        if isWanted, present.lease != 0, leased.count < Self.namedKeysMax {
            leased.append(Array(present.key))
        }
    }

    package func check() throws(UndoError) {
        if let reviewed, reviewed.digest != id.digest {
            throw .otherPlan(reviewed.revision, changed: changed)
        }
        if !leased.isEmpty { throw .leased(leased) }
    }
}

extension UndoPlan {
    /// Makes the plan of an import into `prefix`, whose range `keys` must be. Keys that the file lacks are
    /// deleted only if `deletes` is true. `progress` gets the number of keys that were compared.
    ///
    /// `seen` makes an earlier plan again from the history, whose guards then fail for each changed key.
    /// `reviewed` is an earlier plan that this one has to equal.
    package init(
        _ keys: LiveKeys, importing file: inout KeyFile, below prefix: [UInt8], deletes: Bool,
        seen: Int64? = nil, reviewed: PlanID? = nil, progress: (UInt64) -> Void = { _ in }
    ) async throws {
        let (wanted, bounds) = try file.keys(below: prefix)
        var keys = keys
        // A small file then costs little in a large prefix, and needs no right to all of it.
        if !deletes, let (first, last) = bounds {
            keys.range =
                first == last ? .key(Bytes(first)) : .range(from: Bytes(first), to: Bytes(last + [0]))
        }
        let header = try await keys.header()
        self.init(importingInto: keys, seen: min(seen ?? header.revision, header.revision))
        var both = try await PairJoin(wanted, PageCursor(keys, at: seenRevision, whenCompacted: .outdated))
        var (review, compared, record) = (ImportReview(), 0 as UInt64, [UInt8]())
        let digest = Digest()
        review.reviewed = reviewed
        record.appendField(1, header.clusterID)
        while let (wanted, present, pair) = try await both.next() {
            compared += 1
            progress(compared)
            if wanted == nil, !deletes || file.ignored.contains(pair.key.dropFirst(prefix.count)) { continue }
            let isSpared = (wanted ?? present)?.lease != 0
            if !isSpared {
                record.appendField(2, always: Array(pair.key))
                if let wanted { record.appendField(3, always: Array(wanted.value)) }
                record.appendField(4, present?.modRevision ?? 0)
                // The span ends with the call.
                unsafe digest.update(record.span.bytes)
                record.removeAll(keepingCapacity: true)
                if let present { review.note(present, isWanted: wanted != nil) }
            }
            try addStep(from: present, to: wanted, key: pair.key)
        }
        unsafe digest.update(record.span.bytes)
        let text = digest.finish().prefix(PlanID.digestSize).map(hexByte).joined()
        review.id = PlanID(revision: seenRevision, digest: text)
        self.review = review
    }

    private mutating func addStep(from present: Pair?, to wanted: Pair?, key: Data) throws {
        guard wanted?.value != present?.value || wanted?.lease == 0 && present?.lease != 0 else {
            sameCount += 1
            return
        }
        var action = present.map { UndoScope().action(for: $0, existed: wanted != nil) } ?? .create
        if let wanted, wanted.lease != 0 { action = .leaseGone }
        try add(action, key: key, old: wanted ?? Pair(), new: present ?? Pair())
    }

    /// What looks like a slip in the file. In JSON a typed value may happen to be valid base64, as `8080` is.
    package func warnings(about file: KeyFile) throws -> [String] {
        func isText(_ pair: Pair) -> Bool { Step.isText(pair.value) }
        var (emptied, garbled) = (0, 0)
        let next = steps()
        while let step = try next() {
            if step.action == .change, step.pair.value.isEmpty { emptied += 1 }
            guard file.hasBase64, step.action.writes, !isText(step.pair) else { continue }
            if step.exists ? isText(step.present) : step.pair.value.count <= Step.previewSize { garbled += 1 }
        }
        func values(_ count: Int) -> String { count == 1 ? "1 value" : "\(count) values" }
        let mayBeCut = !file.isComplete && (file.prefix != nil || file.hasBase64)
        return (mayBeCut ? ["the file does not end as an export does, and may be cut off"] : [])
            + (file.flaggedCount > 0
                ? ["etcd has no flags, so those of \(values(file.flaggedCount)) are lost"] : [])
            + (emptied > 0 ? ["this empties \(values(emptied))"] : [])
            + (garbled > 0
                ? [
                    "this writes \(values(garbled)) that cannot be read as text. "
                        + "Values in JSON must be in base64"
                ] : [])
    }
}
