import Glibc
import Journal
import Raft
import Recovery
import Replication
import RunningMember
import Store
import Telemetry

/// The metrics of damage and of its healing.
extension MemberLinks {
    /// The ends of the logs that a healing member knows while it has no leader, the furthest first.
    var logEnds: [(name: String, last: EntryID)] {
        guard status.standing.healing != nil else { return [] }
        return status.stalemate.ends.sorted { $0.last > $1.last }.map { end in
            let name = store.membership.member(end.member)?.name ?? ""
            return (name.isEmpty ? end.member.hex : name, end.last)
        }
    }

    /// Returns what has to be called before the metrics are read.
    func showHealing(in registry: MetricsRegistry) -> @Sendable () -> Void {
        @Sendable func exists(_ path: String) -> Bool { unsafe access(path, F_OK) == 0 }
        let (directory, subject) = (
            volume.directory, "of the last entry of a member, while this one heals and has no leader."
        )
        let terms = registry.gauges("etcd_server_healing_last_term", "The term " + subject, "name")
        let indexes = registry.gauges("etcd_server_healing_last_index", "The index " + subject, "name")
        registry.computed("etcd_server_is_healing", "1 while this member gets back data that it has lost.")
            .compute { [status] in status.health.fault == .healing ? 1 : 0 }
        // Only a start makes them, so a member that has none never touches its disk for this.
        let databases = ((try? SystemDisk().list(directory.snapshots)) ?? []).filter {
            $0.hasPrefix("db.broken")
        }
        let copies =
            (databases.map { directory.snapshots + "/" + $0 } + [DurableLog.brokenPath(of: directory.wal)])
            .filter(exists)
        registry.computed("etcd_disk_broken_copies", "Damaged databases and WALs that are kept aside.")
            .compute { Double(copies.count(where: exists)) }
        let mayHaveLost = status.health.fault == .healing || bumpMark != nil || exists(directory.lostWrites)
        registry.computed(
            "etcd_server_has_lost_writes",
            "1 from a known loss of writes until member/lost-writes is deleted."
        )
        .compute { mayHaveLost && exists(directory.lostWrites) ? 1 : 0 }
        let kept = registry.gauges(
            "etcd_server_bump_kept_revision",
            "The revision after which writes may have been lost when the revision was last bumped.", "cause")
        registry.computed("etcd_server_bump_timestamp_seconds", "When the revision was last bumped, or 0.")
            .compute { [store] in Double((store.membership.lastBump?.time ?? 0) / 1_000_000) }
        return { [self] in
            kept.removeAll()
            if let bump = store.membership.lastBump { kept.with("\(bump.cause)").set(Int(bump.kept)) }
            terms.removeAll()
            indexes.removeAll()
            for (name, last) in logEnds {
                terms.with(name).set(Int(clamping: last.term.rawValue))
                indexes.with(name).set(Int(clamping: last.index.rawValue))
            }
        }
    }
}
