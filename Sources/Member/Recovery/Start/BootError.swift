import Backend
import Journal
import Raft
import Store
import Wire

/// Why a member cannot start; `description` is the sentence for the log.
package enum BootError: Error, Equatable {
    /// A flag, or a file or an address that one names, cannot be used.
    case configuration(String)
    /// The other members cannot be found, or what they say forbids this start.
    case cluster(String)
    /// The system refuses what a member needs, such as a folder, memory or descriptors.
    case system(String)
    case disk(DiskError)
    /// The text says how much is missing.
    case noSpace(String)

    /// Another process uses the data directory.
    case databaseLocked(path: String)
    case logLocked(path: String)
    /// A later release has written the files. `path` is the one that says so.
    case laterFormat(path: String, found: String)
    /// The file at the place of the database is none.
    case unknownDatabase(path: String)
    /// The database cannot be opened, rebuilt or converted, although nothing is known to be lost.
    case database(String)
    /// --wal-dir names a folder without a log, and the usual one has a log.
    case logElsewhere(named: String, found: String)
    /// A restore has written its log into the usual folder, and --wal-dir names the one from before.
    case restoredElsewhere(DataDirectory, found: String)
    /// The file at `path` does not belong to the log.
    case otherHistory(path: String, DataDirectory)
    /// The log is of another member of the same cluster, whose votes would then be cast twice.
    case logOfPeer(MemberID, intended: MemberID, DataDirectory)
    /// The log is empty, and of another member than the one that is to be founded.
    case logOfAnother(MemberID, DataDirectory)
    /// The member was removed from its cluster.
    case removed(DataDirectory)
    /// The member has not got back yet what it has lost, and is to be used without the others.
    case healing(DataDirectory)
    /// A part of the member's state is lost. The daemon adds what its operator can do.
    case lost(Loss, advice: String? = nil)

    /// What is missing or damaged, and cannot be made from the other files of the directory.
    package enum Loss: Error, Equatable {
        case logDamaged(JournalError)
        /// `trace` is a file that only a member with a log leaves.
        case logMissing(DataDirectory, trace: String)
        /// The log ends at `last`, before a snapshot that was made from it.
        case logBehindSnapshot(DataDirectory, last: LogIndex, snapshot: EntryID)
        case logBehindDatabase(DataDirectory, last: LogIndex, database: LogIndex)
        /// The log has less than it had when the member stopped.
        case logCut(DataDirectory, last: LogIndex)
        /// The log has less than it had synced.
        case logShort(LogShortfall)
        /// Neither the log nor a snapshot can replace the database. `recorded` is the newest one in the log.
        case database(DataDirectory, reason: String, recorded: EntryID?)
        case etcdDatabase(reason: String)
    }

    init(_ error: JournalError) {
        switch error {
        case .disk(let failure): self = .disk(failure)
        case .locked(let path): self = .logLocked(path: path)
        default: self = .lost(.logDamaged(error))
        }
    }

    init(_ error: BackendError) {
        if case .locked(let path) = error {
            self = .databaseLocked(path: path)
        } else {
            self = .database(error.description)
        }
    }
}

extension BootError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .configuration(let text), .cluster(let text), .system(let text), .noSpace(let text),
            .database(let text):
            text
        case .disk(let error): Space.describe(error)
        case .databaseLocked(let path): BackendError.locked(path: path).description
        case .logLocked(let path): JournalError.locked(path: path).description
        case .laterFormat(let path, let found):
            "\(path) says that the member's files have format \(found); this release knows formats up to "
                + "\(DataFormat.newest). Start the later release that wrote them, or carry the data over "
                + "with its etcdutl snapshot export"
        case .unknownDatabase(let path):
            "\(path) is neither a database of this server nor one of etcd, and is left as it is. If the "
                + "database is to be made anew from snapshots and WAL: "
                + "`mv \(path.shellWord) \((path + ".unknown").shellWord)`"
        case .logElsewhere(let named, let found):
            "there is no WAL in \(named), but one in \(found): move its files there, or start without "
                + "--wal-dir"
        case .restoredElsewhere(let directory, let found):
            "the data directory was restored with its WAL in \(found), but --wal-dir names the WAL from "
                + "before the restore. Put the new one there: `\(directory.movingLogAway) && "
                + "mv \(found.shellWord)/* \(directory.wal.shellWord)`"
        case .otherHistory(let path, let directory):
            "\(path) does not belong to the WAL in \(directory.wal): one of them is of another member or "
                + "cluster, or from before a restore. Both are left as they are. If the WAL is the right "
                + "one: `mv \(path.shellWord) \((path + ".foreign").shellWord)`. Otherwise put the right "
                + "WAL there, or go on without one: `\(directory.movingLogAway)`"
        case .logOfPeer(let found, let intended, let directory):
            "the WAL in \(directory.wal) is of member \(found.hex), but --name and "
                + "--initial-advertise-peer-urls are those of member \(intended.hex). Correct them, put the "
                + "right WAL there, or go on without one: `\(directory.movingLogAway) && "
                + "rm -f \(PromiseFile.path(of: .stopped, in: directory).shellWord)`"
        case .logOfAnother(let member, let directory):
            "the empty WAL in \(directory.wal) is of member \(member.hex), "
                + "which --initial-cluster does not name; remove \(directory.member) to found another"
        case .removed(let directory):
            "the member has been permanently removed from the cluster, which had all of its writes then. "
                + "If that cluster is lost, start this member once with --force-new-cluster. Otherwise "
                + "the data-dir \(directory.root) used by this member must be removed. " + Advice.addAnew.text
        case .healing(let directory):
            "the member in \(directory.root) has lost data, and has not got it back from the others yet. "
                + "Start it as usual beside them until it has healed, or use another member"
        case .lost(let loss, let advice): loss.text + (advice.map { ". " + $0 } ?? "")
        }
    }
}

extension DataDirectory {
    /// The command that leaves no log in its folder, which may be a mount point.
    fileprivate var movingLogAway: String {
        "mv \(wal.shellWord)/*.wal \"$(mktemp -d \((wal + "/old.XXXX").shellWord))\" && "
            + "rm -f \((wal + "/synced").shellWord)"
    }
}

extension BootError.Loss {
    package var text: String {
        switch self {
        case .logDamaged(let error): return error.description
        case .logMissing(let directory, let trace):
            return "there is no WAL in \(directory.wal), but \(trace) is of a member that had one. "
                + "If the WAL is somewhere else, name it with --wal-dir"
        case .logBehindSnapshot(let directory, let last, let snapshot):
            let path = SnapshotDirectory(directory.snapshots).path(of: snapshot)
            return "the WAL in \(directory.wal) ends at index \(last.rawValue), but there was more: "
                + "\(path) is of index \(snapshot.index.rawValue)"
        case .logBehindDatabase(let directory, let last, let index):
            return "database \(directory.database) is at index \(index.rawValue), ahead of the WAL in "
                + "\(directory.wal), which ends at \(last.rawValue)"
        case .logCut(let directory, let last):
            return "the WAL in \(directory.wal) ends at index \(last.rawValue), and has lost records that it "
                + "had when the member stopped"
        case .logShort(let shortfall): return shortfall.description
        case .database(let directory, let reason, let recorded):
            let path = recorded.map(SnapshotDirectory(directory.snapshots).path(of:))
            let newest = path.map { " (the newest one recorded is \($0))" } ?? ""
            return "database \(directory.database) cannot be used: \(reason). The WAL in \(directory.wal) "
                + "does not hold everything that is missing, nor does a sound snapshot\(newest)"
        case .etcdDatabase(let reason): return reason
        }
    }
}

/// These run a step of another module for a start.
func journal<R: ~Copyable>(_ step: @autoclosure () throws(JournalError) -> R) throws(BootError) -> R {
    do throws(JournalError) { return try step() } catch { throw BootError(error) }
}

func backend<R>(_ step: @autoclosure () throws(BackendError) -> R) throws(BootError) -> R {
    do throws(BackendError) { return try step() } catch { throw BootError(error) }
}

func onDisk<R>(_ step: @autoclosure () throws(DiskError) -> R) throws(BootError) -> R {
    do throws(DiskError) { return try step() } catch { throw .disk(error) }
}
