import Backend
import Journal
import Logging
import Raft
import Store

/// Prepares a member that has lost part of its state to get it back from the others (`Node+Healing`).
///
/// 1. The mark `member/healing` is written. 2. The log is set aside. 3. A new log is made, which begins at
/// the newest state that is whole. 4. The mark says so. A start after a crash before 4 begins again at 2.
extension DirectoryRecovery {
    var healingMark: PromiseFile { PromiseFile(.healing, in: directory, on: disk) }
    var stopMark: PromiseFile { PromiseFile(.stopped, in: directory, on: disk) }

    /// Throws when the log has less than it had when it was closed, or when it was last synced.
    func refuseCut(_ log: LogOutline, _ state: StoredState) throws(BootError) {
        guard forcedPeerURL == nil else { return }
        guard let closed = try stopMark.read()?.promises else {
            guard let shortfall = log.shortfall else { return }
            // Each change that is not applied yet may add a voter.
            let later = log.changes.count { $0.index > state.consistentIndex }
            if acceptsShortLog, (state.configuration?.voters.count ?? 0) + later <= 2 { return }
            throw .lost(.logShort(shortfall))
        }
        let hasVote =
            log.state.term > closed.term || (log.state.term, log.state.vote) == (closed.term, closed.vote)
        if log.last < closed.last || !hasVote { throw .lost(.logCut(directory, last: log.last.index)) }
    }

    /// Makes the next `run` replace the log, after one that has ended with `loss`. The caller knows that the
    /// other voters can elect a leader without this member.
    package func beginHealing(_ loss: BootError.Loss, as identity: LogMetadata) throws(BootError) {
        let lock = try lock()
        defer { withExtendedLifetime(lock) {} }
        var promises = try stopMark.read()?.promises
        switch loss {
        case .database, .logDamaged(.corrupt):
            promises = promises ?? LogSalvage(of: directory.wal, disk: disk).promises
        default: break
        }
        // The log of a member that is healing already does not tell everything.
        switch (try healingMark.read()?.amnesia, promises?.last) {
        case (.entries(let earlier)?, let last?): promises?.last = max(earlier, last)
        case (.everything?, _): promises = nil
        default: break
        }
        try PromiseFile.markLog(in: directory, of: identity, promises: promises, on: disk)
    }

    /// Replaces the log if that is due, and returns what the member has forgotten.
    func continueHealing(_ opener: DatabaseOpener, _ file: DatabaseFile) throws(BootError) -> Amnesia? {
        guard var mark = try healingMark.read() else { return nil }
        guard isHealable else { throw .healing(directory) }
        guard let identity = mark.identity else { return mark.amnesia }
        let base = try newestState(opener, file)
        // The state proves that the log was longer than it seemed.
        if let base, let last = mark.promises?.last, base.id.index > last.index { mark.promises = nil }
        try journal { () throws(JournalError) in
            try DurableLog.setAside(directory.wal, disk: disk)
            try makeLog(identity, at: base, keeping: mark.promises)
        }
        try stopMark.remove()
        try healingMark.write(nil, mark.promises)
        logger.warning(
            "replaced the log; what it lacks will come from the other members",
            metadata: [
                "kept-index": .stringConvertible(base?.id.index.rawValue ?? 0),
                "vote-is-known": .stringConvertible(mark.promises != nil),
                "old-log": "\(DurableLog.brokenPath(of: directory.wal))",
            ])
        return mark.amnesia
    }

    /// The position of the database or of a sound snapshot, whichever is newer. Both have only what was
    /// committed, so they need no log to be believed.
    private func newestState(
        _ opener: DatabaseOpener, _ file: DatabaseFile
    ) throws(BootError) -> SnapshotMetadata? {
        var held: SnapshotMetadata?
        if file == .own, DamageMark(in: directory).reason == nil {
            do throws(DatabaseOpener.Failure) { held = try opener.open().state.applied } catch {
                if case .other = error { throw error.bootError }
            }
        }
        let index = held?.id.index ?? LogIndex(0)
        let later = try journal { () throws(JournalError) in
            let files = try snapshots.snapshots().filter { $0.index > index }
            return try snapshots.newest(among: files, scrutiny: .everything).snapshot
        }
        return later?.metadata ?? (index > LogIndex(0) ? held : nil)
    }

    private func makeLog(
        _ identity: LogMetadata, at base: SnapshotMetadata?, keeping promises: Promises?
    ) throws(JournalError) {
        let position = base?.id ?? .zero
        let term = max(promises?.term ?? Term(1), position.term)
        var state = HardState(term: term, vote: term == promises?.term ? promises?.vote : nil)
        var log = try DurableLog.create(
            in: directory.wal, metadata: identity, options: logOptions, disk: disk)
        try log.save([], hardState: state, mustSync: true)
        if let base { try log.saveSnapshot(base) }
        if let promises {
            let salvage = LogSalvage(
                of: DurableLog.brokenPath(of: directory.wal), after: position, disk: disk)
            // Entries that are not the end of the log may have been replaced by others since.
            if salvage.promises?.last == promises.last, let rest = salvage.rest {
                state.commit = rest.commit
                try log.save(rest.entries, hardState: state, mustSync: true)
            }
        }
        try log.close()
    }
}

extension StoredState {
    /// The last entry whose effects are in the database, and the configuration there.
    var applied: SnapshotMetadata {
        SnapshotMetadata(
            id: EntryID(term: consistentTerm, index: consistentIndex),
            configuration: configuration ?? ConfigurationState())
    }
}
