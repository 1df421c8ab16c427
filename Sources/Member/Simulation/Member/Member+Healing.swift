import Backend
import Journal
import MVCC
import MemberCore
import Raft
import Replication
import Store

/// Does for a damaged member what the daemon does around the recovery and the workers.
extension Member {
    private var identity: LogMetadata { LogMetadata(memberID: id, clusterID: cluster.id) }

    /// How far its directory is, as `etcdutl` tells an operator.
    var holding: Holding? { try? recovery.survey().holding }

    private var healingMark: PromiseFile { PromiseFile(.healing, in: directory, on: disk) }

    /// An index that the database has; 0 while the member is down.
    var flushedIndex: LogIndex {
        guard let environment = running?.keyspace.environment else { return LogIndex(0) }
        return (try? StoredState.position(in: environment.read()))?.id.index ?? LogIndex(0)
    }

    /// A member whose files were never damaged must not lose anything.
    func recoverOrHeal(_ recovery: DirectoryRecovery) throws(BootError) -> Boot {
        var recovery = recovery
        recovery.mayHeal = wasDamaged
        recovery.consent = { [self] survey in
            if isSuspect, !isForced, cluster.members.count(where: { !$0.isRetired }) < 3 { return .denied }
            cluster.note("member \(place) heals: \(survey.loss?.text ?? "")")
            isHealing = true
            return .granted(identity)
        }
        return try recovery.run()
    }

    /// The replica worker has stopped, because the log is damaged.
    func healLog(keeping promises: Promises?) {
        die(.killed)
        isHealing = true
        do { try PromiseFile.markLog(in: directory, of: identity, promises: promises, on: disk) } catch {
            cluster.referee.fail("member \(place) cannot be marked: \(error)")
        }
        cluster.startLater(self)
    }

    /// The state is not that of the cluster. A member that heals gives it up; any other asks its operator.
    func leaveHistory() {
        die(.killed)
        guard (try? healingMark.read())?.hasDiscarded == false else {
            return refuse("it has another history")
        }
        cluster.note("member \(place) gives its state up")
        do { try PromiseFile.markState(in: directory, of: identity, on: disk) } catch {
            cluster.referee.fail("member \(place) cannot be marked: \(error)")
        }
        cluster.startLater(self)
    }

    /// A healing majority may give up entries that no voter has any more. Only a run with incidents goes on
    /// after that.
    func observeStalemate(_ running: Running) {
        let stalemate = running.replica.stalemate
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

    func endHealingIfWhole(_ running: Running) {
        guard running.replica.status.healing == nil else { return }
        if isSuspect {
            // The referee answers in place of the other members, with which the daemon compares its state.
            guard running.isPublished, let state = try? ObservedState(running.store, reader: running.reader)
            else { return }
            guard cluster.referee.has(state, at: running.machine.consistentIndex) else {
                return leaveHistory()
            }
        }
        guard (try? healingMark.remove()) != nil else { return }
        cluster.note("member \(place) has healed")
        isHealing = false
        tell(.snapshotDemanded, in: running)
    }
}
