import CPlatform
import Invariants

/// Receives the readiness of a descriptor from an event loop.
protocol ReadinessHandler: AnyObject {
    /// Called when the descriptor is ready. Readiness is edge-triggered: each bit is reported once, until a
    /// read or write would block again.
    func ready(_ events: Readiness)
}

struct Readiness: OptionSet {
    let rawValue: UInt32
    static let readable = Readiness(rawValue: UInt32(PLATFORM_READABLE))
    static let writable = Readiness(rawValue: UInt32(PLATFORM_WRITABLE))
    static let hangup = Readiness(rawValue: UInt32(PLATFORM_HANGUP))
}

/// The loop of one thread over its sockets, its timers and the mailboxes that other threads write to.
///
/// A pass has these steps:
///
///     1  sleep until a socket is ready, the doorbell rings or a timer is due; read the clock
///     2  read the ready connections, and those with input left from the last pass
///     3  run the `onWake` hooks if the doorbell rang; they drain the mailboxes
///     4  fire the timers that are due
///     5  run the `atEndOfPass` hooks, which submit the proposals and reads of the pass as one batch
///     6  write the output of the connections
///
/// Step 6 first collects the output of all connections and then writes it. Alternating between the two would
/// move the code and data of the machines and of the kernel out of the caches: with a message to each of 100
/// clients that took 3 to 4 % of the loop's time on a busy host, and less on an idle one.
///
/// The loop, its connections and all its hooks belong to the thread that calls `run`. Other threads reach it
/// only through the doorbell and mailboxes, or by a `LoopLoan`. To stop it from outside, send a message to a
/// mailbox whose hook calls `stop`.
@safe package final class EventLoop {
    /// The doorbell of the mailboxes that this loop reads.
    package let doorbell: Doorbell
    /// The time at which this pass began.
    package private(set) var now = MonotonicTime.now()
    /// While true, a socket is read in small pieces, so that a connection can be paused before much has come.
    package var readsLittle = false
    /// The time for the present step of the pass.
    var share = TimeShare()
    /// True from when reading has used up its time until a pass gets through the whole line in time.
    private(set) var isBehind = false

    private let epoll: Descriptor
    private var registrations = Registrations()
    private var timers = TimerQueue()
    private var wakeHooks: [() -> Void] = []
    private var passHooks: [() -> Void] = []
    private var unflushed: [Connection] = []
    /// The connections that are being flushed. Empty outside of a flush, like the next four.
    private var speaking: [Connection] = []
    /// The output of each of them; it lies in the write buffer in this order.
    private var gathered: [Gathered] = []
    private var gatheredBytes = 0
    /// The connections that have more output.
    private var unfinished: [Connection] = []
    /// The connections whose large output has to wait for the next pass.
    private var postponed: [Connection] = []
    /// The line of connections that may have more input.
    private var unread: [Connection] = []
    private var isStopping = false
    /// The time given to `beginPass(by:)`.
    private var alarm: MonotonicTime?
    private var loan: LoopLoan?
    private var events: [platform_event]
    /// The buffers are shared by all connections of the loop, because input is processed and output written
    /// or copied in the same pass.
    let readBuffer: UnsafeMutableRawBufferPointer
    private let writeBuffer: UnsafeMutableRawBufferPointer

    private struct Gathered {
        /// The place of the connection in `speaking`.
        let place: Int
        let count: Int
        let isSilent: Bool
    }

    /// Creates a loop for the calling thread. The doorbell is created earlier, so that other threads can get
    /// it.
    package init(doorbell: Doorbell) throws(NetError) {
        self.doorbell = doorbell
        epoll = Descriptor(owning: try checked("epoll_create1", platform_epoll_create()))
        events = Array(repeating: platform_event(), count: NetLimits.eventsPerPass)
        unsafe readBuffer = .allocate(byteCount: NetLimits.readBytes, alignment: 64)
        unsafe writeBuffer = .allocate(byteCount: NetLimits.writeBytes, alignment: 64)
        _ = try checked(
            "epoll_ctl",
            platform_epoll_add_eventfd(epoll.number, doorbell.descriptorNumber, Registrations.doorbell))
    }

    deinit {
        unsafe readBuffer.deallocate()
        unsafe writeBuffer.deallocate()
    }

    /// Runs passes until `stop` is called.
    package func run() {
        isStopping = false
        while !isStopping { runPass() }
    }

    /// Ends `run` after the present pass.
    package func stop() { isStopping = true }

    /// Adds a hook that runs in every pass in which the doorbell was rung. It should drain the mailboxes.
    package func onWake(_ hook: @escaping () -> Void) { wakeHooks.append(hook) }

    /// Adds a hook that runs at the end of every pass, before output is written.
    package func atEndOfPass(_ hook: @escaping () -> Void) { passHooks.append(hook) }

    /// Lets other threads run `work` through `loan` while this loop sleeps. The output that it requests is
    /// written at once. No other hook runs for it.
    package func lend(by loan: LoopLoan, for work: @escaping () -> Void) {
        self.loan = loan
        loan.visit = { [unowned self] in
            let due = timers.nextDue
            now = MonotonicTime.now()
            work()
            flush()
            // The sleeping thread has chosen its timeout without this.
            if !unflushed.isEmpty || !unread.isEmpty || timers.nextDue != due { doorbell.ring() }
        }
    }

    /// Runs `action` once, in the first pass at or after `due` (millisecond precision).
    @discardableResult
    package func schedule(at due: MonotonicTime, _ action: @escaping () -> Void) -> Timer {
        timers.schedule(at: due, action)
    }

    /// Runs `action` once after `delay`, counted from this pass.
    @discardableResult
    package func schedule(after delay: Duration, _ action: @escaping () -> Void) -> Timer {
        timers.schedule(at: now + delay, action)
    }

    /// Cancels a timer. Does nothing if it has fired already.
    package func cancel(_ timer: Timer) { timers.cancel(timer) }

    /// Makes the next pass begin at `time` at the latest, with a precision of some microseconds; a timer's is
    /// one millisecond. It is meant for one hook that controls the pace of requests, and has to be called
    /// again in every pass. Before Linux 5.11 the pass may begin up to a millisecond early.
    package func beginPass(by time: MonotonicTime) { alarm = time }

    /// Makes the kernel wake the calling thread at the exact time; by default it may be 50 us later.
    package static func sleepPrecisely() { _ = platform_sleep_precisely() }

    /// Runs one pass. `run` repeats this; tests call it directly.
    package func runPass() {
        let count = poll()
        now = MonotonicTime.now()
        let wasRung = doorbell.endSleep()
        share.begin(at: now)
        dispatch(count)
        resumeReading()
        if wasRung { callWakeHooks() }
        while let action = timers.popDue(now) { action() }
        for place in passHooks.indices { passHooks[place]() }  // an iterator would count a reference
        flush()
    }

    private func poll() -> Int {
        var timeout: Int32 = 0
        let mayWait = unflushed.isEmpty && unread.isEmpty && !isStopping
        let epoll = epoll.number
        if mayWait, doorbell.beginSleep() {
            timeout = millisecondsToNextTimer()
            if let alarm = alarm.take() { return poll(until: alarm, or: timeout) }
        }
        let loan = timeout == 0 ? nil : self.loan
        loan?.offer()
        let count = unsafe events.withUnsafeMutableBufferPointer { buffer in
            unsafe platform_epoll_wait(epoll, buffer.baseAddress, Int32(buffer.count), timeout)
        }
        loan?.reclaim()
        invariant(
            count >= 0, "epoll_wait failed, so the descriptor of the event loop was closed or replaced.")
        return Int(count)
    }

    private func poll(until alarm: MonotonicTime, or timeout: Int32) -> Int {
        let longest: Int64 = timeout < 0 ? 1_000_000_000 : min(Int64(timeout) * 1_000_000, 1_000_000_000)
        let wait = min(max(alarm.nanoseconds - MonotonicTime.now().nanoseconds, 0), longest)
        let epoll = epoll.number
        let count = unsafe events.withUnsafeMutableBufferPointer { buffer in
            unsafe platform_epoll_wait_ns(epoll, buffer.baseAddress, Int32(buffer.count), wait)
        }
        invariant(
            count >= 0, "epoll_pwait2 failed, so the descriptor of the event loop was closed or replaced.")
        return Int(count)
    }

    private func millisecondsToNextTimer() -> Int32 {
        guard let due = timers.nextDue else { return -1 }
        let wait = due.nanoseconds - MonotonicTime.now().nanoseconds
        if wait <= 0 { return 0 }
        return Int32(clamping: (wait - 1) / 1_000_000 + 1)  // rounded up, so that it never wakes too early
    }

    private func dispatch(_ count: Int) {
        for index in 0..<count {
            let event = events[index]
            guard let handler = registrations.handler(event.data) else { continue }
            handler.ready(Readiness(rawValue: event.events))
        }
    }

    private func callWakeHooks() { for place in wakeHooks.indices { wakeHooks[place]() } }

    private func resumeReading() {
        if unread.isEmpty { return isBehind = false }
        share.begin(at: .now())
        let waiting = unread.count
        var served = 0
        while served < waiting, !share.isUsedUp {
            let connection = unread[served]
            connection.takeTurn()
            served += 1
        }
        unread.removeFirst(served)
        isBehind = share.isUsedUp
    }

    private func flush() {
        if unflushed.isEmpty { return }
        swap(&speaking, &unflushed)  // later requests wait for the next pass
        share.begin(at: now)
        var hasBegunLarge = false
        for round in 0..<NetLimits.writesPerPass where !speaking.isEmpty && !share.isUsedUp {
            for place in speaking.indices {
                unsafe Unmanaged.passUnretained(speaking[place])._withUnsafeGuaranteedRef { connection in
                    if round == 0 {
                        if share.isUsedUp, connection.speaksMuch { return postponed.append(connection) }
                        // Only the first round calls this, because each connection is in the list once.
                        connection.beginFlush()
                    }
                    gather(connection, at: place)
                    guard connection.speaksMuch else { return }
                    // The time begins here, so that small output costs no reading of the clock.
                    if !hasBegunLarge { share.begin(at: .now()) }
                    hasBegunLarge = true
                    share.check()
                }
            }
            writeGathered()
            speaking.removeAll(keepingCapacity: true)
            swap(&speaking, &unfinished)
        }
        if !postponed.isEmpty {
            unflushed.insert(contentsOf: postponed, at: 0)
            postponed.removeAll(keepingCapacity: true)
        }
        if speaking.isEmpty { return }
        for connection in speaking { connection.requestFlush() }
        speaking.removeAll(keepingCapacity: true)
    }

    private func gather(_ connection: Connection, at place: Int) {
        if unsafe gatheredBytes > writeBuffer.count / 2 { writeGathered() }
        let room = unsafe UnsafeMutableRawBufferPointer(rebasing: writeBuffer[gatheredBytes...])
        let (count, isSilent) = unsafe connection.speak(into: room)
        if count == 0 { return }
        gathered.append(Gathered(place: place, count: count, isSilent: isSilent))
        gatheredBytes += count
    }

    private func writeGathered() {
        var start = 0
        if gathered.isEmpty { return }
        for place in gathered.indices {
            let part = gathered[place]
            let bytes = unsafe UnsafeRawBufferPointer(rebasing: writeBuffer[start..<start + part.count])
            let isWritten = unsafe Unmanaged.passUnretained(speaking[part.place])._withUnsafeGuaranteedRef {
                unsafe $0.write(bytes)
            }
            if isWritten, !part.isSilent { unfinished.append(speaking[part.place]) }
            start += part.count
        }
        gathered.removeAll(keepingCapacity: true)
        gatheredBytes = 0
    }

    // Calls from connections and listeners.

    func flushAtEndOfPass(_ connection: Connection) { unflushed.append(connection) }

    func readInNextPass(_ connection: Connection) { unread.append(connection) }

    func didReadMuch() {
        share.check()
        if share.isUsedUp { isBehind = true }
    }

    func register(connection: any ReadinessHandler, _ descriptor: Int32) throws(NetError) -> Registration {
        let registration = registrations.add(connection)
        let result = platform_epoll_add_connection(epoll.number, descriptor, registration.eventData)
        if result < 0 { registrations.remove(registration) }
        _ = try checked("epoll_ctl", result)
        return registration
    }

    func register(listener: any ReadinessHandler, _ descriptor: Int32) throws(NetError) -> Registration {
        let registration = registrations.add(listener)
        let result = platform_epoll_add_listener(epoll.number, descriptor, registration.eventData)
        if result < 0 { registrations.remove(registration) }
        _ = try checked("epoll_ctl", result)
        return registration
    }

    func deregister(_ registration: Registration, _ descriptor: Int32) {
        registrations.remove(registration)
        let result = platform_epoll_remove(epoll.number, descriptor)
        invariant(
            result == 0,
            "A descriptor could not be removed from epoll, so it was closed before or never added.")
    }
}
