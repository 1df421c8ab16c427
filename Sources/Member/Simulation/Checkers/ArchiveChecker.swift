import Archive
import Transfer

/// Checks that a restore gives a state that existed, at the moment that was asked for, or refuses.
struct ArchiveChecker {
    /// By so much a restored state may miss its time: the archive takes clocks within a second for equal.
    static let slack: UInt64 = 1_200_000

    let cluster: Cluster

    /// All members must have been whole since before `time`, at which they had `revision`.
    func check(time: Moment, revision: Int64) throws {
        let (referee, scenario) = (cluster.referee, cluster.scenario)
        let keepsAll = scenario.archiveSizeMax == nil
        let mayRefuse = !keepsAll || !referee.past.histories.isEmpty
        if let state = try replayUnlessRefused(.newest) {
            expect(state, at: cluster.now)
            referee.expect(
                !keepsAll || !referee.past.hidesKeys,
                "the newest moment is that of a cluster which began empty")
        } else {
            referee.expect(mayRefuse, "the archive of one history has no newest moment")
        }
        if let state = try replayUnlessRefused(.time(Timestamp(microseconds: Int64(time.microseconds)))) {
            expect(state, at: time)
        }
        if let state = try replayUnlessRefused(.revision(revision)) {
            referee.expect(
                state.revision == revision, "revision \(revision) is restored as \(state.revision)")
        } else {
            referee.expect(
                mayRefuse, "the archive lacks revision \(revision)")
        }
    }

    /// The state that a restore makes, before it replaces the members.
    func replay(_ target: Target, from folder: String) throws -> ObservedState {
        guard let route = try Catalog(folder)?.route(to: target) else { throw ArchiveError.noArchive(folder) }
        let scratch = try ScratchDirectory()
        defer { withExtendedLifetime(scratch) {} }
        let state = try ObservedState(
            ArchiveReplay.run(route, to: target, path: scratch.path + "/db") { _ in }.0)
        cluster.trace.event(cluster.now, 44, 0, state.digest)
        cluster.note("archive: \(target) gives revision \(state.revision)")
        cluster.referee.expect(
            cluster.referee.past.had(state.digest, from: .start, to: cluster.now),
            "the archive gives a state that never existed for \(target)")
        return state
    }

    private func replayUnlessRefused(_ target: Target) throws -> ObservedState? {
        do { return try replay(target, from: cluster.archiveFolder) } catch let refusal as ArchiveError {
            cluster.note("archive: \(refusal)")
            return nil
        }
    }

    private func expect(_ state: ObservedState, at time: Moment) {
        cluster.referee.expect(
            cluster.referee.past.had(
                state.digest, from: Moment(time - Moment(Self.slack)), to: time + Self.slack),
            "the archive gives revision \(state.revision) for \(time), which had another")
    }
}
