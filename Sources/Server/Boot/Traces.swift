import DaemonConfiguration
import Glibc
import Journal
import MemberCore
import Raft
import Store
import Transfer
import Wire

/// Refuses a start when files of the data directory prove that there was a later state, which is lost.
extension Booter {
    /// Throws when there is no log, but a file that only a member with a log leaves.
    func refuseTraces(_ file: DatabaseFile) throws(BootError) {
        let usual = DataDirectory(root: directory.root, wal: "").wal
        let snapshots = SnapshotDirectory(directory.snapshots)
        let (hasUsualLog, newest): (Bool, EntryID?)
        do throws(JournalError) {
            hasUsualLog = usual == directory.wal ? false : try DurableLog.exists(in: usual)
            newest = try snapshots.snapshots().first
        } catch {
            throw BootError(describe(error))
        }
        if hasUsualLog {
            throw BootError(
                "there is no log in \(directory.wal), but one in \(usual): move its files there, or start "
                    + "without --wal-dir")
        }
        if let newest { throw logMissing(beside: snapshots.path(of: newest)) }
        for path in [directory.database, directory.database + ".etcd"] {
            guard (try? StateSource.kind(of: path)) == .bbolt else { continue }
            let database: EtcdDatabase
            do throws(TransferError) { database = try EtcdDatabase(path: path) } catch {
                throw BootError("\(error)")
            }
            guard database.consistentIndex == LogIndex(0) else { throw logMissing(beside: path) }
        }
        guard file == .etcd else { return }
        // This etcd was stopped before it created its log, and its database is empty.
        guard unsafe rename(directory.database, directory.database + ".etcd") == 0 else {
            throw BootError("rename \(directory.database): \(text(of: errno))")
        }
    }

    /// Throws when a new cluster would be founded beside the data of an etcd, because the two programs were
    /// installed with different data directories. Clients would find an empty store at the old address.
    func refuseFoundingBesideEtcd() throws(BootError) {
        guard configuration.cluster.initialState == .new, (try? DurableLog.exists(in: directory.wal)) == false
        else { return }
        for place in directory.usualPlacesOfEtcd {
            let other = DataDirectory(root: place, wal: "")
            let databases = [other.database, other.database + ".etcd"]
            guard databases.contains(where: { (try? StateSource.kind(of: $0)) == .bbolt }) else { continue }
            let member = other.member.shellWord
            throw BootError(
                "no new cluster is founded in \(directory.root), because \(place) holds the data of an etcd. "
                    + "To serve that data, start with `--data-dir=\(place.shellWord)` (ETCD_DATA_DIR). "
                    + "If it is no longer wanted, move it away first: `mv -T \(member) \(member).old`")
        }
    }

    func logMissing(beside path: String) -> BootError {
        BootError(
            loss: "there is no log in \(directory.wal), but \(path) is of a member that had one. "
                + "If the log is somewhere else, name it with --wal-dir")
    }

    /// Throws when the log has lost its end. A sole voter makes snapshots of applied entries only, so its log
    /// must reach at least as far as they do. (A member with others may have received a snapshot that its log
    /// has not recorded yet.)
    func refuseLostEnd(_ log: LogOutline, _ state: StoredState) throws(BootError) {
        let snapshots = SnapshotDirectory(directory.snapshots)
        let newest: EntryID?
        do throws(JournalError) { newest = try snapshots.snapshots().max { $0.index < $1.index } } catch {
            throw BootError(describe(error))
        }
        guard let newest, newest.index > log.last.index, state.configuration?.voters.count == 1 else {
            return
        }
        throw BootError(
            loss: "the log in \(directory.wal) ends at index \(log.last.index.rawValue), but there was more: "
                + "\(snapshots.path(of: newest)) is of index \(newest.index.rawValue)")
    }
}

extension DataDirectory {
    /// The directories around this one in which packages of etcd keep their data: `/var/lib/etcd/default`
    /// (Debian), `/var/lib/etcd/default.etcd` (Red Hat) and `/var/lib/etcd` itself (kubeadm).
    fileprivate var usualPlacesOfEtcd: [String] {
        let own = absoluteRoot
        let names = own.split(separator: "/")
        let above = "/" + names.dropLast().joined(separator: "/")
        let homes = [own, above].filter { $0.hasSuffix("/etcd") }
        let places = homes.flatMap { [$0 + "/default", $0 + "/default.etcd", $0] }
        return (places + (names.last == "default.etcd" ? [above + "/default"] : [])).filter { $0 != own }
    }
}
