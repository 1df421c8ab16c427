import Raft
import Replication
import Services

/// Identifies one start of one member. Events of an earlier start are ignored by a later one.
struct BootID: Equatable {
    /// Place of the member in `Cluster.members`.
    var member: Int
    /// Counts the starts of that member from 1.
    var number: Int
}

/// Everything that happens in a run. Each is one simulated event when it reaches a living member or client.
enum Event {
    /// A heartbeat interval has passed on the member's own clock.
    case tick(BootID)
    /// A timer of that thread rings its doorbell.
    case ring(BootID, SimulatedThread)
    /// A thread whose doorbell has rung gets a processor.
    case wake(BootID, SimulatedThread)
    /// A message reaches the member `message.to`, if that runs and can be reached.
    case message(Message)
    /// A snapshot stream reaches its end.
    case snapshotArrives(SnapshotStream)
    /// How a snapshot stream ended, told to its sender.
    case snapshotSent(BootID, to: MemberID, hasArrived: Bool)
    /// The disk has finished the write of the log.
    case written(BootID)
    /// The flush worker makes a step.
    case flush(BootID)
    /// A `.snap` file is written.
    case snapshotDrafted(BootID)
    /// The revocation of a lease that expired while the member led `term` reaches the replica.
    case expire(BootID, Term, ProposedEntry)
    /// The member writes to its archive.
    case archive(BootID)
    /// Another thread of the member has an answer for the event loop.
    case worked(BootID, EngineAnswer)
    /// A client reads from its connection and writes to it.
    case transfer(ClientConnection)
    /// A client looks at how its call has ended.
    case callEnds(Call)
    /// A careless client begins calls or gives them up.
    case carelessClientActs(Int)
    /// A client whose calls depend on each other has a turn.
    case scriptedClientActs(any ScriptedClient)
    /// The client begins its next call.
    case clientActs(Int)
    /// The client checks whether its call takes too long.
    case clientLooks(Int)
    /// A watching client checks its watcher.
    case watcherActs(Int)
    /// A fault begins or ends.
    case torment
    /// Files of some members are damaged, or that is prepared.
    case damage
    /// The chase of leaders goes on, if it is still at this stage.
    case chase(turn: Int)
    /// The operator changes the membership.
    case operatorActs
    /// The next step of an incident is due.
    case administratorActs
    /// A member that knows it was removed ends, as the daemon does.
    case leave(BootID)
    /// The operator ends a member in good order; it is down for so many microseconds.
    case stop(BootID, rest: UInt64)
    /// The power of a member fails at a chosen time.
    case crash(BootID)
    /// A member that is down is started.
    case start(member: Int)
    /// Some work of the leader begins to hang, in the calm.
    case leaderHangs
    /// That work has hung for so long that another member must lead.
    case leaderHung
    /// The phase of the run changes.
    case phase(Phase)
}

/// The parts of a run.
enum Phase {
    /// All members start, and there are no faults yet.
    case beginning
    /// The workload runs, with all kinds of faults.
    case wild
    /// The faults have ended for a majority only (`Division`). Most runs leave this out.
    case divided
    /// All faults have ended. The workload goes on, and every client must get answers.
    case calm
    /// The workload has ended. Leases expire, and all members reach the same state.
    case quiet
    /// One follower is cut off for the time of some elections.
    case returning
    /// That follower is back.
    case returned

    var hasWorkload: Bool { !isCalm || self == .divided || self == .calm }

    /// Whether the random faults are over.
    var isCalm: Bool {
        switch self {
        case .beginning, .wild: false
        case .divided, .calm, .quiet, .returning, .returned: true
        }
    }
}
