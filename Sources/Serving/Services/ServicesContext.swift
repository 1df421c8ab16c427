import EtcdAPI
import HTTP
import MVCC
import Net
import Raft
import Scheduling
import Store
import Telemetry

/// The limits and intervals the calls go by; from the configuration.
package struct ServicesLimits: Sendable {
    /// --max-request-bytes: bound of an encoded InternalRaftRequest.
    package var requestBytesMax = 1_572_864
    /// --max-txn-ops.
    package var txnOperationsMax = 128
    /// --quota-backend-bytes as given: 0 means 2 GiB, negative no limit.
    package var quotaBackendBytes: Int64 = 0
    /// --election-timeout.
    package var electionTimeout: Duration = .milliseconds(1000)
    /// --heartbeat-interval: a tick of raft's clock.
    package var heartbeatInterval: Duration = .milliseconds(100)
    /// --watch-progress-notify-interval.
    package var progressInterval: Duration = .seconds(600)
    package var membershipRules = MembershipRules(isStrict: true, learnersMax: 1)
    package var reads = ReadLimits()
    /// --bcrypt-cost.
    package var bcryptCost = 10
    /// Whether leases' remaining time is written to the log (feature LeaseCheckpoint, off by default).
    package var leaseCheckpoints = false
    /// --client-cert-auth: who brings no token is the user its certificate names.
    package var knowsUsersByCertificate = false
    /// How one event loop shares its time and memory.
    package var serving = ServingLimits()

    package init() {}

    /// What Status reports as dbSizeQuota.
    var quotaReported: Int64 { quotaBackendBytes == 0 ? 2_147_483_648 : quotaBackendBytes }

    /// The bytes the gate holds the database below; nil: no limit.
    var quotaBytes: Int64? { quotaBackendBytes < 0 ? nil : quotaReported }

    /// 5 s for the queue and the disk, and time for two elections. It is a sum, because a
    /// product of a Duration is made by unspecialized code, for every read round.
    package var requestTimeout: Duration { .seconds(5) + electionTimeout + electionTimeout }

    /// A watch response of at least this many bytes is split where the watcher allowed it: what gRPC
    /// clients accept in one message, --max-request-bytes and 512 KiB.
    var fragmentBytes: Int { watchFragmentBytes ?? requestBytesMax + 524_288 }

    /// Set to split watch responses at another size than `fragmentBytes` says.
    package var watchFragmentBytes: Int?
}

/// What all event loops share: the identity of this member, and the parts of the server that they use.
package struct ServicesContext: Sendable {
    package var member: MemberID
    package var clusterID: UInt64
    package var limits: ServicesLimits
    package var engine: any Engine
    package var keyspace: Keyspace
    package var lessor: Lessor
    package var membership: Membership
    package var alarms: Alarms
    package var auth: AuthStore
    package var metrics: CallMetrics
    /// Ids of this start of the member.
    package var boot: RequestIDs.Boot
    /// The clock of deadlines and leases; the same one the apply thread grants leases by.
    package var clock: @Sendable () -> MonotonicTime
    /// The clock of the `LeaderLease`, if it is another one. It has to count a suspension of the machine,
    /// during which the others elect a leader. `clock` must not, or a machine that wakes would end all its
    /// leases.
    package var bootClock: (@Sendable () -> Duration)?
    /// Told of each call that ends and how long it took.
    package var observeHandling: (@Sendable (Method, Duration) -> Void)?
    /// Told the bytes of entries when this event loop has proposed its portion. Returns how long the next
    /// ones wait for the work in the background, and the bytes of the next portion.
    package var proposed: @Sendable (_ bytes: Int) -> (pause: Duration, portion: Int) = { _ in (.zero, .max) }
    /// Without it, compactions wait for slow clients as they do when it is full.
    package var spoolSpace: (any SpoolSpace)?
    package var log: CallLog?
    /// Told of each call when its answer is sent; nil: there are no traces.
    package var trace: (@Sendable (EndedCallReport) -> Void)?
    /// --audit-log.
    package var audit: AuditTrail?
    package var failedHandshakes: FailedHandshakes?
    package var revisionAges: RevisionAges?
    /// Told when the last byte of a backup is on its way to the client.
    package var backedUp: @Sendable () -> Void = {}
    let sortRoom: SortRoom
    let longKeyRoom = LongKeyRoom()

    var compatibility: Compatibility { Compatibility(membership, programs: engine.peerPrograms) }

    /// The time as the lessor counts it: monotonic, with the same origin on every thread. It is
    /// inlined because a call may copy the whole context.
    var leadershipTime: Duration { bootClock?() ?? leaseTime }
    @inline(__always) var leaseTime: Duration { .nanoseconds(clock().nanoseconds) }

    package init(
        member: MemberID, clusterID: UInt64, limits: ServicesLimits,
        engine: any Engine, keyspace: Keyspace, lessor: Lessor, membership: Membership, alarms: Alarms,
        auth: AuthStore, metrics: CallMetrics, boot: RequestIDs.Boot,
        clock: @escaping @Sendable () -> MonotonicTime = { MonotonicTime.now() }
    ) {
        self.member = member
        self.clusterID = clusterID
        self.limits = limits
        sortRoom = SortRoom(pairs: limits.reads.sortedPairsMax)
        self.engine = engine
        self.keyspace = keyspace
        self.lessor = lessor
        self.membership = membership
        self.alarms = alarms
        self.auth = auth
        self.metrics = metrics
        self.boot = boot
        self.clock = clock
    }
}
