import HPACK
import Invariants
import Net

/// The write buffer of the present flush, and how much of it is filled.
@safe struct OutputCursor {
    private var buffer = unsafe UnsafeMutableRawBufferPointer(start: nil, count: 0)
    private(set) var count = 0

    init() {}

    init(_ buffer: UnsafeMutableRawBufferPointer) { unsafe self.buffer = buffer }

    var room: Int { unsafe buffer.count - count }

    mutating func append(_ bytes: UnsafeRawBufferPointer) { unsafe next(bytes.count).copyMemory(from: bytes) }

    mutating func rewind(to start: Int) {
        invariant(start <= count, "The output was rewound to a place behind its end.")
        count = start
    }

    /// Returns the next `size` bytes of the buffer, which the caller must fill.
    mutating func next(_ size: Int) -> UnsafeMutableRawBufferPointer {
        invariant(size <= room, "\(size) bytes were to be written, but the buffer has room for \(room).")
        defer { count += size }
        return unsafe UnsafeMutableRawBufferPointer(rebasing: buffer[count..<count + size])
    }
}

/// Writes the output of the streams.
extension HTTP2Session {
    /// The room that a stream needs to write: a frame of 16 KiB and small frames around it.
    private static let turnBytes = HTTP2FrameHead.payloadBytesMax + 64

    /// Fills `buffer` with frames and returns the number of bytes; 0 if there is no output now.
    package final func produce(into buffer: UnsafeMutableRawBufferPointer) -> Int {
        unsafe output = OutputCursor(buffer)
        repeat { fill() } while tellDrained() && output.room >= Self.turnBytes
        let count = output.count
        output = OutputCursor()
        didProduce(count)
        let isAlive = isAlive
        isSilent = isAlive && !hasOutput
        if count == 0, !isAlive { host?.closeWhenFlushed() }
        return count
    }

    /// Writes control frames, and one frame of DATA for each stream in turn, until there is no output or the
    /// buffer is full.
    private func fill() {
        while true {
            if !control.isEmpty {
                control.move(to: &output)
                guard control.isEmpty else { return }
                unsentAcknowledgements = 0
            }
            guard output.room >= Self.turnBytes, let stream = nextSpeaker() else { return }
            if stream.isListed { speak(stream) }
        }
    }

    /// Returns the stream that writes next. Streams that waited for the window of the connection come first
    /// while the window is open.
    private func nextSpeaker() -> HTTP2Stream? {
        if sendWindow > 0, let stream = blocked.popFirst() {
            stream.isBlocked = false
            return stream
        }
        let stream = ready.popFirst()
        stream?.isReady = false
        return stream
    }

    /// Calls `drained` for the streams whose queues have become short. Returns false if there are none.
    private func tellDrained() -> Bool {
        if drained.isEmpty { return false }
        let waiting = drained
        drained.removeAll(keepingCapacity: true)
        for stream in waiting where stream.isOpen { stream.drained() }
        // A handler may queue more output only at the end of the pass, which is after this flush. This makes
        // sure that another flush follows.
        requestFlush()
        return true
    }

    /// Writes at most one frame of DATA of a stream, with the headers before it and the trailers after it.
    private func speak(_ stream: HTTP2Stream) {
        if let code = stream.resetCode {
            if stream.streamID != 0 { appendReset(stream.streamID, code) }
            return close(stream, code)
        }
        if stream.isLocalClosed || stream.owesHead && !writeHead(stream) { return }
        if !control.isEmpty { return beginsToSpeak(stream) }  // a large header block goes first
        if stream.isPage, stream.outbound.isEmpty, !stream.isOutputWhole { refill(stream) }
        let available = stream.outbound.byteCount
        if available > 0 {
            let window = min(sendWindow, stream.sendWindow)
            let room = min(HTTP2FrameHead.payloadBytesMax, output.room - HTTP2FrameHead.size)
            let ready = stream.outbound.readyCount
            // A source is asked for more only when its client can take that.
            guard ready > 0 else { return stream.sendWindow > 0 ? awaitSource(of: stream) : () }
            let count = min(ready, window, room)
            guard count > 0 else { return wait(stream) }
            let isLast = count == available && stream.isOutputWhole
            guard writeData(stream, count, endsStream: isLast && endsWithData) else {
                return reset(stream, .internalError)  // a message source has failed
            }
            if !isLast {
                if count < available || stream.isPage { beginsToSpeak(stream) }
                return
            }
            if endsWithData { return outputEnded(stream) }
        } else if !stream.isOutputWhole {
            return
        }
        writeEnd(stream)
        outputEnded(stream)
    }

    /// Decides when a stream that could not write continues. If its own window is empty, a WINDOW_UPDATE with
    /// its number continues it. If only the connection's window is empty, it waits in `blocked`.
    private func wait(_ stream: HTTP2Stream) {
        guard stream.sendWindow > 0 else { return }
        if sendWindow > 0 { return beginsToSpeak(stream) }  // only the write buffer is full
        if stream.isBlocked { return }
        stream.isBlocked = true
        blocked.append(stream)
    }

    /// Lets a stream write again when its message source has more. That wait is not the client's fault.
    private func awaitSource(of stream: HTTP2Stream) {
        stream.outbound.whenReady { [weak self, weak stream] in
            guard let self, let stream, let host else { return }
            stream.lastProgress = host.now
            resume(stream)
        }
    }

    /// Has to be called when END_STREAM was written for the stream.
    private func outputEnded(_ stream: HTTP2Stream) {
        stream.isLocalClosed = true
        if stream.isRemoteClosed { close(stream, .noError) } else { outputEndedFirst(stream) }
    }

    /// Writes a frame of `count` bytes from the queue of the stream. Returns false and writes nothing if a
    /// message source has failed.
    private func writeData(_ stream: HTTP2Stream, _ count: Int, endsStream: Bool) -> Bool {
        let start = output.count
        let flags = endsStream ? HTTP2Flag.endStream : 0
        let head = HTTP2FrameHead(length: count, .data, flags: flags, stream.streamID)
        unsafe head.write(to: output.next(HTTP2FrameHead.size))
        let held = stream.outbound.heldBytes
        let isCopied = unsafe stream.outbound.copy(into: output.next(count))
        unsentBytes -= held - stream.outbound.heldBytes
        guard isCopied else {
            output.rewind(to: start)
            return false
        }
        sendWindow -= count
        stream.sendWindow -= count
        keepalive.sentHeadersOrData()
        if stream.outbound.sourceCount > 0, let host { stream.lastProgress = host.now }
        if stream.isAboveLowWater, stream.outbound.byteCount < limits.lowWaterBytes {
            stream.isAboveLowWater = false
            drained.append(stream)
        }
        return true
    }

    /// Writes a header block that may be repeated, such as the headers of every answer.
    final func writeHeaders(_ streamID: Int32, _ list: HeaderList, endsStream: Bool) {
        writeBlock(streamID, encoder.encode(list), endsStream: endsStream)
    }

    /// Writes a header block that will hardly be repeated.
    final func writeHeaders(_ streamID: Int32, _ fields: [(String, [UInt8])], endsStream: Bool) {
        writeBlock(streamID, encoder.encodeOnce(fields), endsStream: endsStream)
    }

    /// Writes a header block to the write buffer, or adds it to `control` if the buffer has no room.
    private func writeBlock(_ streamID: Int32, _ block: [UInt8], endsStream: Bool) {
        keepalive.sentHeadersOrData()
        let endStream = endsStream ? HTTP2Flag.endStream : 0
        if control.isEmpty,
            block.count <= min(HTTP2FrameHead.payloadBytesMax, output.room - HTTP2FrameHead.size)
        {
            let flags = endStream | HTTP2Flag.endHeaders
            let head = HTTP2FrameHead(length: block.count, .headers, flags: flags, streamID)
            unsafe head.write(to: output.next(HTTP2FrameHead.size))
            unsafe block.withUnsafeBytes { unsafe output.append($0) }
            return
        }
        var rest = block[...]
        var type = HTTP2FrameType.headers
        var flags = endStream
        repeat {
            let part = rest.prefix(HTTP2FrameHead.payloadBytesMax)
            rest = rest.dropFirst(part.count)
            if rest.isEmpty { flags |= HTTP2Flag.endHeaders }
            control.append(HTTP2FrameHead(length: part.count, type, flags: flags, streamID))
            control.append(part)
            (type, flags) = (.continuation, 0)
        } while !rest.isEmpty
    }

    /// Has to be called when a message was queued; `bytes` is its size in memory.
    final func count(_ stream: HTTP2Stream, bytes: Int) {
        unsentBytes += bytes
        if stream.outbound.byteCount >= limits.lowWaterBytes { stream.isAboveLowWater = true }
        if stream.outbound.sourceCount > 0, let host {
            if stream.outbound.sourceCount == 1 { stream.lastProgress = host.now }
            host.wake(at: host.now + limits.stallTimeout)
        }
    }

    /// Has to be called when a stream has output again.
    final func resume(_ stream: HTTP2Stream) {
        beginsToSpeak(stream)
        requestFlush()
    }
}
