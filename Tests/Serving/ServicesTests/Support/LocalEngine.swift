import MVCC
import Net
import Raft
import Replication
import Scheduling
import Store
import Synchronization
import TestSupport
import Wire

@testable import Services

/// A single member without a log: what is proposed waits until the test lets it be applied.
final class LocalEngine: Engine {
    struct State {
        var entries: [(id: UInt64, kind: Entry.Kind, data: [UInt8])] = []
        var tokens: [UInt64] = []
        var operations: [(id: UInt64, operation: MaintenanceOperation)] = []
        var passwords: [(id: UInt64, work: SlowWork)] = []
        var transfers: [MemberID] = []
        var asked: [(id: UInt64, request: LeaderQuery)] = []
        var active: [MemberID: MonotonicTime] = [:]
        var progress: [MemberID: LogIndex] = [:]
        var status = EngineStatus()
        var decidesAlone = false
        var lacksReadIndex = false
        var size = BackendSize(total: 65_536, inUse: 16_384)
    }

    let state = Mutex(State())

    func propose(_ id: UInt64, _ data: [UInt8]) {
        state.withLock { $0.entries.append((id, .normal, data)) }
    }

    func proposeWhileLeading(_ term: Term, _ id: UInt64, _ data: [UInt8]) {
        propose(id, data)
    }

    func proposeConfigurationChange(_ id: UInt64, _ change: MembershipChange) {
        var data: [UInt8] = []
        data.appendField(1, id)
        data.appendField(2, change.type)
        data.appendField(3, change.member.rawValue)
        data.appendField(4, change.context)
        state.withLock { $0.entries.append((id, .configurationChange, data)) }
    }

    func readIndex(_ token: UInt64, of subject: ReadSubject) { state.withLock { $0.tokens.append(token) } }

    func perform(_ id: UInt64, _ operation: MaintenanceOperation) {
        state.withLock { $0.operations.append((id, operation)) }
    }

    func work(_ id: UInt64, _ work: SlowWork, in lane: Lane) {
        state.withLock { $0.passwords.append((id, work)) }
    }

    func transferLeadership(to target: MemberID) { state.withLock { $0.transfers.append(target) } }

    func askLeader(_ id: UInt64, _ request: LeaderQuery) {
        state.withLock { $0.asked.append((id, request)) }
    }

    var status: EngineStatus { state.withLock { $0.status } }
    var decidesAlone: Bool { state.withLock { $0.decidesAlone } }
    var lacksReadIndex: Bool { state.withLock { $0.lacksReadIndex } }
    let peerPrograms: [MemberID: PeerProgram?] = [:]
    var activePeers: [MemberID: MonotonicTime] { state.withLock { $0.active } }
    var progress: [MemberID: LogIndex] { state.withLock { $0.progress } }
    var backendSize: BackendSize { state.withLock { $0.size } }

    func take<T: Sendable>(_ queue: any WritableKeyPath<State, [T]> & Sendable) -> [T] {
        state.withLock { state in
            let all = state[keyPath: queue]
            state[keyPath: queue].removeAll()
            return all
        }
    }
}
