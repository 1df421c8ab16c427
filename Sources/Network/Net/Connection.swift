import CPlatform
import Invariants

/// A protocol on a connection. It processes received bytes and produces the bytes to send, without using the
/// socket. All calls come on the thread of the loop.
package protocol ByteMachine: AnyObject {
    /// Called with received bytes, which are valid during the call.
    func received(_ bytes: UnsafeRawBufferPointer)
    /// Called when the other side will send no more.
    func inputEnded()
    /// Writes output into `buffer` and returns the number of bytes; 0 if there is none now. It is called
    /// again after that output was written, until it returns 0 or `isSilent` is true.
    func produce(into buffer: UnsafeMutableRawBufferPointer) -> Int
    /// Read directly after `produce`: true when another call would return 0 and do nothing. False if that is
    /// not known.
    var isSilent: Bool { get }
    /// Called when the connection is closed. This is the last call.
    func closed()
}

extension ByteMachine {
    package var isSilent: Bool { false }
}

/// A machine that contains another one and stands between it and the socket, such as TLS.
package protocol ByteCarrier: ByteMachine {
    /// Called once with the machine inside. The carrier need not call that machine at once, for example not
    /// before a TLS handshake has finished.
    func carry(_ machine: any ByteMachine)
    /// Called once before an orderly end. Writes the last bytes of the carrier and returns their number.
    func lastWords(into buffer: UnsafeMutableRawBufferPointer) -> Int
    /// The reason for the end of the connection, if the carrier knows more than the connection.
    var failure: String? { get }
    /// True if the connection is encrypted.
    var isSecure: Bool { get }
    /// The name that the other side has proved by its certificate, or nil if none was required.
    var peerCommonName: [UInt8]? { get }
    /// Nil unless this is the server's side of an encrypted connection.
    func peerSecurity() -> PeerSecurity?
}

/// A socket and its machine.
///
/// Input is read into the buffer of the loop and passed to the machine at once. At the end of a pass the
/// machine is asked for output, up to 256 KiB, which is written with one call. What the kernel does not
/// accept is kept, and the machine is not asked again until that is written. So a peer that does not read
/// costs one such buffer and what its machine holds. A carrier (TLS) may stand between socket and machine.
package final class Connection: ReadinessHandler {
    // The properties that a flush uses come first. With many connections that have one message each, none of
    // them is in the processor's caches.

    package let loop: EventLoop
    /// The carrier, if there is one; otherwise the machine.
    private var machine: (any ByteMachine)?
    private var descriptor: Descriptor?
    private var needsFlush = false
    /// True if its last output was large, so that the next one has to wait when the time for such is used up.
    private(set) var speaksMuch = false
    private var isReadingPaused = false
    /// True while it waits in the loop's line of connections with more input.
    private var isInLine = false
    private var closing = Closing.open
    private var isInCallback = false
    private var isCloseDeferred = false
    private var unwrittenStart = 0
    private var unwritten: [UInt8] = []
    /// All output so far, with what is not written yet.
    private var outputBytes = 0

    package let peer: SocketAddress
    /// The time at which bytes were received last. It shows which connections are half-open.
    package private(set) var lastRead: MonotonicTime
    /// True when the other side has closed its end, even if there is input left to read.
    package private(set) var hasHungUp = false
    private var registration: Registration?
    private var carrier: (any ByteCarrier)?
    /// The carrier's reason for the end of the connection, set when it is closed.
    package private(set) var failure: String?
    private let budget: ConnectionBudget
    private var lingering: Timer?
    /// Input passes the machine by while this is set. It ends when the machine gets some again, because the
    /// target has not taken all.
    package var shortcut: Shortcut?

    private enum Closing { case open, whenFlushed, lingering, closed }

    /// Takes over the socket. `attach` begins to read from it. One unit is given back to `budget` when the
    /// connection closes.
    package init(
        loop: EventLoop, descriptor: consuming Descriptor, peer: SocketAddress, budget: ConnectionBudget
    ) {
        self.loop = loop
        self.peer = peer
        self.budget = budget
        lastRead = loop.now
        self.descriptor = consume descriptor
    }

    /// Begins to read for `machine`. Throws if epoll refuses the socket; the connection is then closed.
    package func attach(_ machine: any ByteMachine) throws(NetError) {
        if let carrier { carrier.carry(machine) } else { try begin(machine) }
    }

    /// Begins to read for a carrier. The machine inside it is attached before or after that.
    package func attach(carrier: any ByteCarrier) throws(NetError) {
        self.carrier = carrier
        try begin(carrier)
    }

    /// Takes the machine off without telling it, and lets `attachNext` attach another or a carrier. That
    /// first receives `unread`: the bytes that came behind the end of the first protocol.
    package func replaceMachine(unread: [UInt8], _ attachNext: () -> Void) {
        invariant(!isInCallback, "A machine was replaced during one of its calls.")
        if let registration, let number = descriptor?.number { loop.deregister(registration, number) }
        (registration, machine) = (nil, nil)
        attachNext()
        if unread.isEmpty { return }
        // The buffer does not leave the closure.
        unsafe unread.withUnsafeBytes { bytes in callMachine { unsafe $0.received(bytes) } }
    }

    private func begin(_ machine: any ByteMachine) throws(NetError) {
        invariant(
            self.machine == nil, "A second machine was attached to a connection, but its input goes to one.")
        guard let number = descriptor?.number else {
            // Closed before it began, for example because epoll refused its carrier.
            carrier = nil
            machine.closed()
            return
        }
        self.machine = machine
        do throws(NetError) {
            registration = try loop.register(connection: self, number)
        } catch {
            close()
            throw error
        }
    }

    /// True if the connection is encrypted (TLS).
    package var isSecure: Bool { carrier?.isSecure ?? false }

    /// The address of this end. Reading it is a system call.
    package var localAddress: SocketAddress? {
        guard let number = descriptor?.number else { return nil }
        return SocketAddress(localOf: number)
    }

    /// The common name of the other side's certificate, if one was required (TLS).
    package var peerCommonName: [UInt8]? { carrier?.peerCommonName }

    package func peerSecurity() -> PeerSecurity? { carrier?.peerSecurity() }

    /// Lets a carrier process input that it had postponed, as if it had just been received.
    package func callAgain(_ body: () -> Void) { callMachine { _ in body() } }

    /// True until `close`.
    package var isOpen: Bool { closing != .closed }

    /// True while the kernel accepts no more output.
    package var isBlocked: Bool { unwrittenStart < unwritten.count }

    /// How much output there has been, and how much of it has reached the peer. Reading it is a system call.
    package var delivery: (sent: Int, arrived: Int) {
        let waiting = unwritten.count - unwrittenStart + (descriptor?.unacknowledgedBytes ?? 0)
        return (outputBytes, outputBytes - waiting)
    }

    /// Makes the loop ask the machine for output at the end of this pass.
    package func requestFlush() {
        if needsFlush || closing == .closed { return }
        needsFlush = true
        loop.flushAtEndOfPass(self)
    }

    /// Stops reading until `resumeReading`. Data from the peer waits in the kernel, and then at the peer.
    package func pauseReading() { isReadingPaused = true }

    /// Continues to read in the next pass.
    package func resumeReading() {
        guard isReadingPaused else { return }
        isReadingPaused = false
        getInLine()
    }

    /// Closes the connection after all output of the machine is written. Nothing is read from now on.
    package func closeWhenFlushed() {
        guard closing == .open else { return }
        closing = .whenFlushed
        lingering = loop.schedule(after: NetLimits.lastWords) { [weak self] in self?.close() }
        requestFlush()
    }

    /// Closes the connection at once; unwritten output is lost. During a call of the machine this happens
    /// after the call returns.
    package func close() {
        if closing == .closed { return }
        if isInCallback {
            isCloseDeferred = true
            return
        }
        closing = .closed
        if let lingering { loop.cancel(lingering) }
        if let registration, let number = descriptor?.number { loop.deregister(registration, number) }
        registration = nil
        descriptor = nil
        unwritten = []
        unwrittenStart = 0
        budget.giveBack()
        failure = carrier?.failure
        carrier = nil
        machine?.closed()
        machine = nil
    }

    func ready(_ events: Readiness) {
        if events.contains(.hangup) { hasHungUp = true }
        if !isInLine, !events.isDisjoint(with: [.readable, .hangup]) {
            read(whenBehind: NetLimits.firstReadBytes)
        }
        if events.contains(.writable), isBlocked { requestFlush() }
    }

    private func getInLine() {
        if !isInLine { loop.readInNextPass(self) }
        isInLine = true
    }

    /// Has to be called when it is the first of the line.
    func takeTurn() {
        isInLine = false
        read(whenBehind: NetLimits.littleReadBytes)
    }

    /// Reads and processes input. A read that does not fill the buffer means that the socket is empty, so no
    /// further read is needed. After a hang-up the end of the stream must be read, because it is reported
    /// only once. A loop that is behind reads once, and at most `piece` bytes.
    private func read(whenBehind piece: Int) {
        for _ in 0..<NetLimits.readsPerPass {
            guard closing == .open && !isReadingPaused || closing == .lingering else { return }
            if shortcut != nil, takeShortcut() { continue }
            let usual = loop.readsLittle ? NetLimits.littleReadBytes : NetLimits.readBytes
            let size = loop.isBehind ? piece : usual
            let buffer = unsafe UnsafeMutableRawBufferPointer(rebasing: loop.readBuffer[..<size])
            let count: Int?
            do throws(NetError) {
                count = unsafe try descriptor?.read(into: buffer) ?? nil
            } catch {
                return close()
            }
            guard let count else { return }
            if count == 0 { return endInput() }
            lastRead = loop.now
            if closing == .open {
                shortcut = nil
                callMachine { unsafe $0.received(UnsafeRawBufferPointer(rebasing: buffer[..<count])) }
            }
            if count >= NetLimits.firstReadBytes { loop.didReadMuch() }
            if count < buffer.count, !hasHungUp { return }
            if loop.isBehind { break }
        }
        getInLine()
    }

    /// Returns whether there was input.
    private func takeShortcut() -> Bool {
        guard closing == .open, let target = shortcut?.target, target.closing == .open, !target.isBlocked,
            let source = descriptor?.number, let sink = target.descriptor?.number,
            let left = shortcut?.move(from: source, to: sink)
        else { return false }
        if left.isEmpty { return true }
        shortcut = nil
        // The buffer does not leave the closure.
        unsafe left.withUnsafeBytes { bytes in callMachine { unsafe $0.received(bytes) } }
        return true
    }

    private func endInput() {
        if closing == .lingering { close() } else { callMachine { $0.inputEnded() } }
    }

    private func callMachine(_ body: (any ByteMachine) -> Void) {
        // `machine` is nil during the call, so that no reference is counted.
        guard let machine = machine.take() else { return }
        isInCallback = true
        body(machine)
        isInCallback = false
        self.machine = consume machine
        if isCloseDeferred { close() }
    }

    /// Has to be called when a flush begins. A request for a flush from now on causes another one.
    func beginFlush() { needsFlush = false }

    /// Writes the kept output. If nothing of it is left, lets the machine write its output into `room`.
    /// Returns the number of those bytes, and whether the machine has no more.
    func speak(into room: UnsafeMutableRawBufferPointer) -> (count: Int, isSilent: Bool) {
        guard closing == .open || closing == .whenFlushed, writeKept() else { return (0, true) }
        var count = 0
        var isSilent = false
        callMachine {
            unsafe count = $0.produce(into: room)
            isSilent = $0.isSilent
        }
        speaksMuch = count >= NetLimits.largeOutputBytes
        if closing == .closed { return (0, true) }
        if count == 0, closing == .whenFlushed { unsafe finish(sayingInto: room) }
        return (count, count == 0 || isSilent && closing == .open)
    }

    /// Writes the kept output. Returns true if nothing of it is left.
    private func writeKept() -> Bool {
        guard isBlocked else { return true }
        let start = unwrittenStart
        let written: Int?
        do throws(NetError) {
            written = unsafe try unwritten.withUnsafeBufferPointer { bytes throws(NetError) in
                let rest = unsafe UnsafeRawBufferPointer(UnsafeBufferPointer(rebasing: bytes[start...]))
                return unsafe try descriptor?.write(rest) ?? nil
            }
        } catch {
            close()
            return false
        }
        unwrittenStart += written ?? 0
        if isBlocked { return false }
        unwritten = []  // an idle connection must not hold memory
        unwrittenStart = 0
        return true
    }

    /// Writes output of the machine and keeps what the kernel does not accept. Returns true if all of it was
    /// written.
    func write(_ bytes: UnsafeRawBufferPointer) -> Bool {
        if closing == .closed { return false }
        invariant(
            !isBlocked,
            "More bytes were written before the kernel had taken the earlier ones, so they would "
                + "overtake them.")
        let written: Int?
        do throws(NetError) {
            written = unsafe try descriptor?.write(bytes) ?? nil
        } catch {
            close()
            return false
        }
        outputBytes += bytes.count
        let taken = written ?? 0
        if taken == bytes.count { return true }
        unsafe unwritten.append(contentsOf: bytes[taken...])
        return false
    }

    /// Ends the connection in order: writes the last bytes of the carrier and FIN, then reads and drops input
    /// until the other side closes too or a second has passed. If the socket were closed with unread input,
    /// the kernel would send a reset, which can destroy the last bytes before the other side has read them.
    private func finish(sayingInto room: UnsafeMutableRawBufferPointer) {
        guard closing == .whenFlushed, let number = descriptor?.number else { return }
        if let count = unsafe carrier?.lastWords(into: room), count > 0 {
            // These bytes are optional. If the kernel does not accept all of them, the rest is lost.
            _ = unsafe try? descriptor?.write(UnsafeRawBufferPointer(rebasing: room[..<count]))
        }
        if let lingering { loop.cancel(lingering) }
        _ = platform_shutdown_write(number)
        closing = .lingering
        lingering = loop.schedule(after: NetLimits.linger) { [weak self] in self?.close() }
        getInLine()
    }
}
