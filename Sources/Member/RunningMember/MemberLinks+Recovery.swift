import Logging
import Raft
import Recovery
import Replication
import Store
import Transfer

/// Ends what a start has begun after damage, a restore or --force-new-cluster.
extension MemberLinks {
    /// Has to be called when the cluster knows this member, which it is told only by a member that is whole,
    /// and before the first client is served. It waits for the disk.
    package func endRecovery() {
        let abandonedAfter = status.stalemate.abandonedAfter
        if let index = abandonedAfter?.rawValue {
            logger.error(
                "a majority had lost the end of its logs; the cluster goes on with the furthest one",
                metadata: ["writes-lost-after-index": .stringConvertible(index)])
        }
        if bumpMark != nil || abandonedAfter != nil { settleLoss(abandonedAfter: abandonedAfter) }
        guard status.health.fault == .healing else { return }
        volume.directory.endHealing(on: volume.disk, logger: logger)
        // The new log begins at a state of which there may be no file, and a rebuild would need one.
        switchboard.deliver(.event(.snapshotDemanded), to: switchboard.replica)
        status.set(.healing, false)
        logger.info("the member has healed")
    }

    private func settleLoss(abandonedAfter: LogIndex?) {
        do throws(BootError) {
            if let note = noteOfLoss(abandonedAfter: abandonedAfter) {
                logger.error("\(note)")
                try volume.directory.noteLostWrites(note, on: volume.disk)
            }
            try volume.directory.removeBumpMark(on: volume.disk)
        } catch {
            logger.warning("the next start may raise the revision again", metadata: ["error": "\(error)"])
        }
        switchboard.deliver(.event(.lossSettled), to: switchboard.replica)
    }

    /// Nil if the operator has chosen the loss and the revision is raised, or if nothing is lost after all.
    private func noteOfLoss(abandonedAfter: LogIndex?) -> String? {
        let isRestored = bumpMark?.cause == .restore
        if let bump = store.membership.lastBump, isRestored || bump.index > startIndex {
            guard bump.cause == .damage else { return nil }
            return "writes behind revision \(bump.kept) may be lost; revisions go on from \(bump.revision), "
                + "and the history before that is compacted"
        }
        let consequence =
            "the first leader has not raised the revision, as happens beside etcd. Revisions may be used "
            + "again and old leases renewed: restart all clients"
        if isRestored { return "writes since the backup are lost, and \(consequence)" }
        return abandonedAfter.map { "writes behind index \($0.rawValue) may be lost, and \(consequence)" }
    }
}
