import Backend
import Journal
import MVCC
import Raft
import Recovery
import Replication
import RunningMember
import Store

/// Does for a damaged member what the daemon does around the recovery and the workers.
extension Member {
    private var identity: LogMetadata { LogMetadata(memberID: id, clusterID: cluster.id) }

    /// How far its directory is, as `etcdutl` tells an operator.
    var holding: Holding? { try? recovery.survey().holding }

    /// An index that the database has; 0 while the member is down.
    var flushedIndex: LogIndex {
        guard let environment = running?.keyspace.environment else { return LogIndex(0) }
        return (try? StoredState.position(in: environment.read()))?.id.index ?? LogIndex(0)
    }

    /// A member whose files were never damaged must not lose anything.
    func recoverOrHeal(_ recovery: DirectoryRecovery) throws(BootError) -> Boot {
        var recovery = recovery
        recovery.mayHeal = wasDamaged
        let start = healingStart.take()
        recovery.consent = { [self, isForced = recovery.isForced] survey in
            isForced ? .granted(.init(identity)) : consent(survey, start)
        }
        return try recovery.run()
    }

    /// Makes one round of the daemon's `HealingStart`. A member that waits is started again for the next.
    private func consent(_ survey: DirectorySurvey, _ begun: HealingStart?) -> DirectoryRecovery.Consent {
        let listed = cluster.members.filter { !$0.isRetired && !$0.isReplaced }.map(\.line)
        var start = begun ?? HealingStart(as: line, in: MemberList(peers: listed, checksum: nil))
        let urls = start.peers(survey).flatMap(\.urls)
        let decision = start.decide(survey, Dictionary(urls.map { ($0, probe($0)) }) { $1 })
        cluster.note("member \(place) decides: \(decision), because \(survey.loss?.text ?? "")")
        if case .wait = decision { healingStart = start }
        guard case .heal(let granted) = decision else { return .denied }
        cluster.referee.expect(granted.identity == identity, "member \(place) heals under the ids of another")
        isHealing = true
        return .granted(granted)
    }

    /// Does what the daemon's `HealingThread` does.
    func heal(_ damage: HealingThread.Damage) {
        die(.killed)
        switch damage {
        case .log, .database: isHealing = true
        case .state: cluster.note("member \(place) gives its state up")
        }
        do { try damage.mark(in: directory, of: identity, on: disk) } catch {
            cluster.referee.fail("member \(place) cannot be marked: \(error)")
        }
        cluster.startLater(self)
    }

    /// A healing majority may give up entries that no voter has any more. Only a run with incidents goes on
    /// after that.
    func observeStalemate(_ running: Running) {
        let stalemate = running.replica.stalemate
        if stalemate.abandonedAfter != nil { cluster.referee.allowsBumps = true }
        guard cluster.administrator == nil, stalemate.abandonedAfter != nil, !running.hasAbandoned else {
            return
        }
        running.hasAbandoned = true
        guard let furthest = stalemate.ends.map(\.last).max(), let last = cluster.referee.log.last,
            furthest < last.id
        else { return }
        cluster.note("member \(place) gives up the entries behind \(furthest.index.rawValue)")
        cluster.referee.expect(
            cluster.scenario.damagesMajority, "committed entries are given up beside a whole majority")
        cluster.hasLostWrites = true
    }

    func refuse(_ reason: String) {
        cluster.note("member \(place) stays down: \(reason)")
        refusal = reason
        disk = disk.afterExit()
    }

    func endRecovery(_ running: Running) {
        running.links.endRecovery()
        guard isHealing else { return }
        cluster.note("member \(place) has healed")
        isHealing = false
    }
}
