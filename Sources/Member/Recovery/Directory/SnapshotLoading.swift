import Backend
import Journal
import Raft
import Store

/// The reason for which a snapshot file could not be read into a database.
package enum SnapshotLoadError: Error {
    case journal(JournalError)
    case backend(BackendError)
    /// The contents are not a valid state.
    case state(StoredState.LoadError)
    /// The file contains a bucket that no version of this server has.
    case unknownBucket(path: String, name: String)
}

extension BulkLoad {
    /// Adds all records of a `.snap` file, and verifies its blocks, counts and digest.
    mutating func add(contentsOf path: String, on disk: any Disk) throws(SnapshotLoadError) {
        var reader: SnapshotReader
        do throws(JournalError) { reader = try SnapshotReader(path: path, disk: disk) } catch {
            throw .journal(error)
        }
        while true {
            let isAtRecord: Bool
            do throws(JournalError) { isAtRecord = try reader.next() } catch { throw .journal(error) }
            guard isAtRecord else { return }
            guard let bucket = Bucket(name: reader.bucket) else {
                throw .unknownBucket(path: path, name: reader.bucket)
            }
            do throws(BackendError) {
                try reader.withRecord { key, value throws(BackendError) in
                    try add(bucket, key: key, value: value)
                }
            } catch {
                throw .backend(error)
            }
        }
    }
}

extension ReceivedState {
    /// Reads the state of a received snapshot file, which can then replace the one in `environment`.
    /// `loaded` is the path of a database that was made of the file while it arrived.
    package static func read(
        _ path: String, loaded: String? = nil, on disk: any Disk, _ metadata: SnapshotMetadata,
        beside environment: Environment
    ) throws(SnapshotLoadError) -> ReceivedState {
        if let loaded, let state = try? read(Successor(of: environment, at: loaded), metadata: metadata) {
            return state
        }
        var load: BulkLoad
        do throws(BackendError) {
            load = try BulkLoad(replacing: environment.path, compression: environment.compression)
        } catch {
            throw .backend(error)
        }
        try load.add(contentsOf: path, on: disk)
        do throws(StoredState.LoadError) {
            return try ReceivedState.read(load, metadata: metadata, beside: environment)
        } catch {
            throw .state(error)
        }
    }
}

extension SnapshotLoadError: CustomStringConvertible {
    package var description: String {
        switch self {
        case .journal(let error): "\(error)"
        case .backend(let error): "\(error)"
        case .state(let error): "\(error)"
        case .unknownBucket(let path, let name): "snapshot \(path) has a bucket named \(name)"
        }
    }
}
