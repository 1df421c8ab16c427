import Pacing

/// Reads the pages that event loops wait for, and beside them warms the database. One thread drives it.
///
/// The WAL comes first: only one `ReadRound` is at the disk at a time, and warming pauses as the pacer says.
/// What a client waits for does not pause.
package struct PageLoader {
    /// While all of the file is being loaded, a client's request reads this much around what it lacks. That
    /// takes about twice as long, and leaves no holes that would cut the later requests into pieces.
    private static let widenedSize = 128 << 10
    /// A read of so many requests is widened even while warming pauses, because it fills the rounds anyway.
    private static let longReadCount = 16
    /// How often the locked part follows the sizes of the file and of the process.
    private static let lockingInterval = Duration.milliseconds(250)
    /// Warming gets a round after so many for clients.
    private static let clientRoundsMax = 4

    private let environment: Environment
    private let requests: PageRequests
    private let pacer: Pacer
    private let lockedSizeMax: (() -> PackedSize)?
    private let room: () -> PackedSize
    /// The file that the next three are about.
    private weak var file: Generation?
    private var schedule = WarmingSchedule()
    private var warming: (walk: Warming, began: Duration)?
    private var lockedSize = 0
    private var nextLocking = Duration.zero
    /// Until then the pacer wants the disk left to the WAL.
    private var pausedUntil = Duration.zero
    private var clientRounds = 0
    private var roots: PinnedRoots?

    /// `room` returns the bytes of memory that the database may take, those that it has included. With
    /// `lockedSizeMax` the file is locked in memory from its beginning on, and unlocked beyond that size.
    package init(
        _ environment: Environment, _ requests: PageRequests, pacer: Pacer,
        lockedSizeMax: (() -> PackedSize)?,
        room: @escaping () -> PackedSize
    ) {
        (self.environment, self.requests, self.pacer) = (environment, requests, pacer)
        (self.lockedSizeMax, self.room) = (lockedSizeMax, room)
        environment.cache.onCold(requests.wake)
    }

    /// Does a few milliseconds of work. Returns the time until the next call; nil if only the `wake` of the
    /// requests calls for one.
    package mutating func step() -> Duration? {
        if case let present = environment.generation, present !== file {
            // A slow reader may keep the old file open.
            unlock(from: 0)
            (file, schedule, warming, nextLocking) = (present, WarmingSchedule(), nil, .zero)
            environment.cache.markCold()
        }
        roots = environment.cache.isDiskStalled ? roots ?? (try? PinnedRoots(environment.read())) : nil
        if let lockedSizeMax, pacer.now >= nextLocking { adjustLock(toAtMost: lockedSizeMax()) }
        if warming == nil { beginWarmingIfDue() }
        clientRounds = serveClients() ? clientRounds + 1 : 0
        if clientRounds % Self.clientRoundsMax == 0, pacer.now >= pausedUntil { warm() }
        if clientRounds > 0 || environment.generation !== file { return .zero }
        if warming != nil { return max(.zero, pausedUntil - pacer.now) }
        if lockedSizeMax != nil { return Self.lockingInterval }
        return environment.cache.mayLackPages ? max(.zero, schedule.nextWalk - pacer.now) : nil
    }

    /// Reads one round. Returns false if nobody has waited.
    private mutating func serveClients() -> Bool {
        var (round, served) = (ReadRound(), [PageRequests.Job]())
        let loading = warming.flatMap { $0.walk.aim != .survey && $0.walk.fits ? $0.walk : nil }
        let isWarming = loading != nil && pacer.now >= pausedUntil
        while !round.isFull, var job = requests.next() {
            guard job.read.state == .pending, var request = job.requests.popFirst() else { continue }
            let widens = isWarming || job.requests.endIndex >= Self.longReadCount
            if widens, let loading, loading.file === job.file, request.upperBound <= loading.rest.upperBound {
                request = request.aligned(to: Self.widenedSize).clamped(to: 0..<loading.rest.upperBound)
            }
            round.start(request, of: job.file)
            served.append(job)
            if !job.requests.isEmpty { requests.append(job) }
        }
        let size = round.size
        let isRead = round.finish()
        for job in served where job.requests.isEmpty || !isRead {
            job.read.end(as: isRead ? .done : .failed)
            job.ended()
        }
        if isWarming { pay(for: size) }
        return !served.isEmpty
    }

    private mutating func pay(for bytes: Int) {
        if bytes > 0 { pausedUntil = pacer.now + pacer.pauseForDisk(cost: bytes) }
    }

    private mutating func adjustLock(toAtMost sizeMax: PackedSize) {
        nextLocking = pacer.now + Self.lockingInterval
        let (locked, whole) = (PackedSize(lockedSize), environment.sizeOnDisk)
        if locked > sizeMax { return unlock(from: sizeMax.bytes / Extent.requestSize * Extent.requestSize) }
        guard warming == nil, locked < whole else { return }
        let room = min(room(), sizeMax)
        // The room wavers with the load, and each walk that stops short makes the database cold.
        let isWorthWalking = whole <= room || locked + PackedSize(Extent.requestSize) < room / 4 * 3
        guard isWorthWalking, let view = try? environment.read() else { return }
        warming = (Warming(view, .lock, from: lockedSize, room: room.bytes), pacer.now)
    }

    private mutating func unlock(from offset: Int) {
        guard offset < lockedSize else { return }
        file?.unlock(offset..<lockedSize)
        (lockedSize, warming) = (offset, nil)
    }

    private mutating func beginWarmingIfDue() {
        let now = pacer.now
        guard environment.cache.mayLackPages, now >= schedule.nextWalk else { return }
        guard let view = try? environment.read() else {
            return schedule.walked(from: now, to: now, hasRead: false, isWarm: false)
        }
        let room = room()
        let aim = schedule.aim(at: now, fits: environment.packedSizeInUse <= room)
        warming = (Warming(view, aim, from: lockedSize, room: room.bytes), now)
    }

    private mutating func warm() {
        guard let size = warming?.walk.step() else { return }
        pay(for: size)
        guard let (walk, began) = warming else { return }
        if walk.aim == .lock { lockedSize = walk.rest.lowerBound }
        guard walk.hasEnded else { return }
        warming = nil
        if walk.rest.isEmpty { environment.cache.markWarm() } else { environment.cache.markCold() }
        schedule.walked(from: began, to: pacer.now, hasRead: walk.readBytes > 0, isWarm: walk.rest.isEmpty)
    }
}
