import Backend
import Journal
import MVCC
import MemberCore
import Raft
import Replication
import Store

/// Does for a damaged member what the daemon does around the recovery and the workers.
extension Member {
    private var identity: LogMetadata { LogMetadata(memberID: id, clusterID: Member.clusterID) }

    /// An index that the database has; 0 while the member is down.
    var flushedIndex: LogIndex {
        guard let environment = running?.keyspace.environment else { return LogIndex(0) }
        return (try? StoredState.position(in: environment.read()))?.id.index ?? LogIndex(0)
    }

    /// A member whose files were never damaged must not lose anything.
    func recoverOrHeal() throws(BootError) -> Boot {
        var recovery = recovery
        recovery.mayHeal = wasDamaged
        recovery.consent = { [self] survey in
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

    func endHealingIfWhole(_ running: Running) {
        guard running.replica.status.healing == nil,
            (try? PromiseFile(.healing, in: directory, on: disk).remove()) != nil
        else { return }
        cluster.note("member \(place) has healed")
        isHealing = false
        tell(.snapshotDemanded, in: running)
    }
}
