import Backend
import MVCC
import Raft
import Store

/// An open database, and everything that the start reads from it.
struct OpenDatabase {
    let environment: Environment
    let keyspace: Keyspace
    let state: StoredState
}

/// Opens the database file of a member. It distinguishes damage, after which the database can be rebuilt,
/// from other failures.
struct DatabaseOpener {
    /// Why the database cannot be used.
    enum Failure: Error {
        /// The file is damaged. The text is the reason, for the log.
        case damaged(String)
        /// The system or the configuration is.
        case other(BackendError)

        init(_ error: BackendError) { self = error.isDamage ? .damaged("\(error)") : .other(error) }

        var bootError: BootError {
            switch self {
            case .damaged(let reason): .database(reason)
            case .other(let error): BootError(error)
            }
        }
    }

    let path: String
    let options: Environment.Options
    /// The lock of the data directory. It is held while the database is open.
    let lock: ProcessLock
    let progress: () -> LoadProgress.Report

    /// Reads everything that can show damage before it is used. A value with one flipped bit is no
    /// failure, because its key is certain; `Environment.damage` has it.
    ///
    /// `known` is called when the pages of the file are found sound, before the keys are read; from then on
    /// it is in the page cache, if it fits.
    func open(known: (StoredState) -> Void = { _ in }) throws(Failure) -> OpenDatabase {
        var options = options
        options.toleratesDamagedRecords = true
        let environment = try Self.backend(Environment(path: path, options: options, lock: lock))
        let state = try Self.state(of: environment)
        known(state)
        let keyspace: Keyspace
        do throws(MVCCError) {
            keyspace = try Keyspace(environment: environment, progress: progress())
        } catch .backend(let error) {
            throw Failure(error)
        } catch {
            throw .damaged("database \(path): \(error)")
        }
        guard state.consistentIndex > LogIndex(0) || keyspace.currentRevision <= 1 else {
            throw .damaged("database \(path) has keys but no consistent index")
        }
        _ = try Self.damage(of: environment)
        return OpenDatabase(environment: environment, keyspace: keyspace, state: state)
    }

    /// As above, for callers that cannot rebuild a damaged file.
    func openAsIs() throws(BootError) -> OpenDatabase {
        do throws(Failure) { return try open() } catch { throw error.bootError }
    }

    /// Verifies every record without a lock and without an index of the keys.
    static func inspect(_ path: String) throws(Failure) -> (state: StoredState, damage: String?) {
        let environment = try backend(Environment(reading: path, toleratesDamagedRecords: true))
        _ = try backend(environment.scrub { _ in true })
        return try (state(of: environment), damage(of: environment))
    }

    /// The damage with which the database can still be used.
    static func damage(of environment: Environment) throws(Failure) -> String? {
        guard let damage = environment.damage else { return nil }
        guard environment.isDamageConfined else { throw Failure(damage) }
        return "\(damage)"
    }

    private static func backend<R>(_ body: @autoclosure () throws(BackendError) -> R) throws(Failure) -> R {
        do throws(BackendError) { return try body() } catch { throw Failure(error) }
    }

    private static func state(of environment: Environment) throws(Failure) -> StoredState {
        let state: StoredState
        do throws(StoredState.LoadError) {
            state = try StoredState.load(from: environment)
        } catch .backend(let error) {
            throw Failure(error)
        } catch {
            throw .damaged("database \(environment.path): \(error)")
        }
        if let fault = contradiction(in: state) { throw .damaged("database \(environment.path) \(fault)") }
        return state
    }

    /// The first entry of every log is a configuration change, which leaves a configuration, a term and a
    /// member in the transaction that brings its index; keys come later.
    private static func contradiction(in state: StoredState) -> String? {
        if state.consistentIndex == LogIndex(0) { return nil }
        if state.configuration?.voters.isEmpty ?? true { return "has a consistent index but no voters" }
        if state.consistentTerm == Term(0) { return "has a consistent index but no term" }
        if state.members.isEmpty { return "has a consistent index but no members" }
        return nil
    }
}
