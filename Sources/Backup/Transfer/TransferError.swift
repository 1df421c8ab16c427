import Archive
import Backend
import Bolt
import Glibc
import Journal
import MVCC
import Store
import Wire

/// Why the state of a member could not be moved.
package enum TransferError: Error, Sendable {
    case backend(BackendError)
    case archive(ArchiveError)
    case bolt(BoltError)
    case journal(JournalError)
    case keyspace(MVCCError)
    case applying(ApplyError)
    case state(StoredState.LoadError)
    /// A file of no kind that is known here.
    case unknownFile(path: String)
    case missing(path: String)
    case system(call: String, path: String, errno: Int32)
    /// A bucket or a key etcd does not have; where it is not known, the key.
    case unknownBucket(path: String, name: String)
    case badRevisionKey(path: String, key: [UInt8])
    case hashMissing
    case hashMismatch(expected: [UInt8], found: [UInt8])
    case directoryNotEmpty(String)
    case logDirectoryExists(String)
    case noLog(wal: String, directory: String)
    case nothingToSalvage(path: String)
    /// The log beside a database ends before, or begins behind, what the database says of itself.
    case logDoesNotReach(directory: String, index: UInt64)
    /// The log holds a request that the target version does not know.
    case newerEntry(index: UInt64, target: String)
    /// A database holds more than the log beside it.
    case aheadOfLog(path: String, index: UInt64, end: UInt64)
    /// Nothing beside an etcd's database says who was in the cluster at its index.
    case membersUnknown(path: String, index: UInt64)
    /// An etcd has these keys of the v2 API, which this server does not serve.
    case version2Keys(holder: String, [String])
    /// The data of an etcd's snapshot message is no v2 store.
    case unreadableTree
    case missingBucket(path: String, name: String)
    case damagedRecord(path: String, bucket: String, key: [UInt8])
    /// The caller no longer wants the result.
    case cancelled
    /// An etcd's database is of a cluster whose version is above that of this program.
    case laterCluster(path: String, version: String)
    /// A backup is of an etcd whose version is above that of this program.
    case laterBackup(path: String, version: String)
    /// A real etcd's database where one of this server is needed.
    case notOurs(path: String)
}

extension TransferError: CustomStringConvertible {
    /// etcd's text where etcd has one.
    package var description: String {
        switch self {
        case .backend(let error): "\(error)"
        case .archive(let error): "\(error)"
        case .bolt(let error): "\(error)"
        case .journal(let error): "\(error)"
        case .keyspace(let error): "\(error)"
        case .applying(let error): "\(error)"
        case .state(let error): "\(error)"
        case .unknownFile(let path):
            "\(path) is neither a snapshot, nor a database of etcd, nor one of this server"
        case .missing(let path): "\"\(path)\" does not exist"
        case .system(let call, let path, let errno):
            // strerror's buffer is copied before any other call of this thread can reuse it.
            unsafe "\(call) \(path): \(String(cString: strerror(errno)))"
        case .unknownBucket(let path, let name): "\(path) has a bucket \(name) that etcd does not know"
        case .badRevisionKey(let path, let key): "\(path): the key \(key) of bucket key is no revision"
        case .hashMissing: "snapshot missing hash but --skip-hash-check=false"
        case .hashMismatch(let expected, let found):
            "expected sha256 \(goList(expected)), got \(goList(found))"
        case .directoryNotEmpty(let path): "data-dir \"\(path)\" not empty or could not be read"
        case .logDirectoryExists(let path): "wal-dir \"\(path)\" exists"
        case .noLog(let wal, let directory):
            "there is no WAL in \(wal), so the last writes could be missing. If the member has a "
                + "--wal-dir, give it to `etcdutl snapshot export`. If the WAL is lost, name the database: "
                + StateSource.databasePath(directory)
        case .nothingToSalvage(let path):
            "\(path) is missing, or has no readable list of the buckets of this server's database"
        case .logDoesNotReach(let directory, let index):
            "the WAL in \(directory) does not continue the database, which is at index \(index)"
        case .aheadOfLog(let path, let index, let end):
            "database \(path) is at index \(index), ahead of the WAL, which ends at \(end)"
        case .membersUnknown(let path, let index):
            "neither the WAL nor a .snap file beside \(path) says who was in the cluster at index \(index)"
        case .version2Keys(let holder, let keys):
            "\(holder) holds keys of etcd's v2 API, which this server does not have: "
                + keys.prefix(10).joined(separator: ", ") + (keys.count > 10 ? " and more" : "")
                + ". Remove each through an etcd with `--enable-v2`, even if it has expired: "
                + "`ETCDCTL_API=2 etcdctl rm --recursive KEY`"
        case .unreadableTree: "the snapshot message holds no readable list of the members"
        case .missingBucket(let path, let name): "\(path) has no bucket \(name)"
        case .damagedRecord(let path, let bucket, let key):
            "\(path): the record \(key) of bucket \(bucket) is damaged"
        case .cancelled: "cancelled"
        case .newerEntry(let index, let target):
            "cannot downgrade storage to \(target): the WAL holds a newer request at index \(index)"
        case .laterCluster(let path, let version):
            "\(path) is of a cluster of version \(version), and this program is "
                + "\(ClusterVersion.newest.shortText): start etcd again, and lower the version of the "
                + "cluster with `etcdctl downgrade enable \(ClusterVersion.newest.shortText)`. Then stop all "
                + "members before you swap the first, because this server runs beside no later etcd"
        case .laterBackup(let path, let version):
            "\(path) is a backup of etcd \(version), and this program is \(ClusterVersion.newest.shortText). "
                + "Restore it with the etcdutl of etcd \(version), start that etcd, and run `etcdctl "
                + "downgrade enable \(ClusterVersion.newest.shortText)`. A backup that you save then can be "
                + "restored here"
        case .notOurs(let path): "\(path) is the database of a real etcd: restore it first"
        }
    }
}

extension TransferError {
    /// Whether a database of this server is damaged, so that a salvage could save a part of it.
    package var isDamage: Bool {
        switch self {
        case .backend(let error), .state(.backend(let error)): error.isDamage
        case .keyspace(let error): error.isDamage
        default: false
        }
    }
}

/// Runs `body`, giving a module's failure the type of this one.
func backend<R: ~Copyable>(_ body: () throws(BackendError) -> R) throws(TransferError) -> R {
    do throws(BackendError) { return try body() } catch { throw .backend(error) }
}

func bolt<R: ~Copyable>(_ body: () throws(BoltError) -> R) throws(TransferError) -> R {
    do throws(BoltError) { return try body() } catch { throw .bolt(error) }
}

func journal<R: ~Copyable>(_ body: () throws(JournalError) -> R) throws(TransferError) -> R {
    do throws(JournalError) { return try body() } catch { throw .journal(error) }
}

func onKeyspace<R: ~Copyable>(_ body: () throws(MVCCError) -> R) throws(TransferError) -> R {
    do throws(MVCCError) { return try body() } catch { throw .keyspace(error) }
}
