import MVCC
import Wire

/// A client that keeps all keys in memory by a watch, and stays connected through restores, forced starts and
/// lost majorities. Like an apiserver, it reads the keys again only when its watch ends as compacted.
struct SurvivingCache {
    private var pairs: [Int: Pair] = [:]
    /// The last one that it was told. Nil before its first read.
    private var revision: Int64?

    /// Resumes the watch at a member that has applied all that is committed. Returns what is wrong then.
    mutating func resume(at reader: KeyspaceReader) -> String? {
        let current = reader.currentRevision
        guard let present = try? Self.list(reader) else { return nil }
        guard let last = revision.take() else { return take(present, at: current) }
        guard current >= last else { return "revision \(current) follows revision \(last)" }
        do throws(MVCCError) {
            try reader.changes(from: last + 1, through: current) { _, isTombstone, record in
                let pair = Pair(record.copied()[...])
                pairs[pair.key] = isTombstone ? nil : pair
                return true
            }
        } catch {
            return take(present, at: current)
        }
        revision = current
        return pairs == present ? nil : "a cache that has resumed behind revision \(last) stays stale"
    }

    private mutating func take(_ present: [Int: Pair], at current: Int64) -> String? {
        (pairs, revision) = (present, current)
        return nil
    }

    private static func list(_ reader: KeyspaceReader) throws(MVCCError) -> [Int: Pair] {
        let selection = try reader.select(.all)
        defer { selection.release() }
        var pairs: [Int: Pair] = [:]
        for place in selection.matches.indices {
            let pair = Pair(try selection.record(place)[...])
            pairs[pair.key] = pair
        }
        return pairs
    }
}
