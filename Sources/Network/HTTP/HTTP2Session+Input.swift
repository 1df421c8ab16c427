import HPACK
import Net

/// The received part of an unfinished frame, and the header block or DATA that it belongs to.
struct HTTP2Input {
    /// The bytes of the preface that are still expected (RFC 9113 section 3.4). It is 0 on the client side.
    var prefaceLeft = 0
    /// The received bytes of a frame that is processed only when it is complete.
    var partial: [UInt8] = []

    // DATA is delivered in the pieces in which it is received.
    var dataLeft = 0
    /// Nil while received DATA is ignored.
    var dataStream: HTTP2Stream?
    var dataEndsStream = false

    // A header block that comes in several frames.
    /// The stream of the block; 0 if no block is unfinished.
    var blockStreamID: Int32 = 0
    var blockEndsStream = false
    var block: [UInt8] = []
    var continuations = 0

    /// Whether the bytes being read are the last ones of the stream's request.
    func isLast(of stream: HTTP2Stream) -> Bool { dataStream === stream && dataEndsStream && dataLeft == 0 }
}

/// Splits the received bytes into frames and processes them.
extension HTTP2Session {
    /// The first bytes that a client sends (RFC 9113 section 3.4).
    static let prefaceBytes = Array("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".utf8)

    /// Processes received bytes.
    package final func receive(_ bytes: UnsafeRawBufferPointer) {
        guard let host else { return }
        keepalive.received(host.now)
        do throws(HTTP2ConnectionError) {
            unsafe try take(bytes)
        } catch {
            terminate(error.code)
        }
        didReceive(bytes.count)
        settle()
    }

    private func take(_ bytes: UnsafeRawBufferPointer) throws(HTTP2ConnectionError) {
        var offset = 0
        while offset < bytes.count, isListening {
            let rest = unsafe UnsafeRawBufferPointer(rebasing: bytes[offset...])
            if input.dataLeft > 0 {
                offset += unsafe takeData(rest)
            } else if input.prefaceLeft > 0 {
                offset += unsafe takePreface(rest)
            } else if !input.partial.isEmpty {
                offset += unsafe try takeRemainder(rest)
            } else {
                guard let used = unsafe try takeFrame(rest) else {
                    unsafe input.partial.append(contentsOf: rest)
                    return
                }
                offset += used
            }
        }
    }

    private func takePreface(_ bytes: UnsafeRawBufferPointer) -> Int {
        let all = Self.prefaceBytes
        let start = all.count - input.prefaceLeft
        let count = min(bytes.count, input.prefaceLeft)
        guard unsafe bytes[..<count].elementsEqual(all[start..<start + count]) else {
            host?.close()  // the client does not use HTTP/2, so it would not understand GOAWAY
            input.prefaceLeft = 0
            terminate(.protocolError)
            return bytes.count
        }
        input.prefaceLeft -= count
        return count
    }

    /// Processes the frame at the start. Returns its size, or nil if it is not complete.
    private func takeFrame(_ bytes: UnsafeRawBufferPointer) throws(HTTP2ConnectionError) -> Int? {
        guard bytes.count >= HTTP2FrameHead.size else { return nil }
        let head = unsafe HTTP2FrameHead(bytes)
        if try begins(head) { return HTTP2FrameHead.size }
        let end = HTTP2FrameHead.size + head.length
        guard bytes.count >= end else { return nil }
        unsafe try received(head, UnsafeRawBufferPointer(rebasing: bytes[HTTP2FrameHead.size..<end]))
        return end
    }

    /// Checks the head of a frame. Returns true if the frame is DATA that is delivered piece by piece.
    private func begins(_ head: HTTP2FrameHead) throws(HTTP2ConnectionError) -> Bool {
        guard head.length <= HTTP2FrameHead.payloadBytesMax else { throw .init(.frameSizeError) }
        if !isGreeted, head.type != HTTP2FrameType.settings.rawValue { throw .init(.protocolError) }
        if input.blockStreamID != 0,
            head.type != HTTP2FrameType.continuation.rawValue || head.streamID != input.blockStreamID
        {
            throw .init(.protocolError)
        }
        guard head.type == HTTP2FrameType.data.rawValue, !head.has(HTTP2Flag.padded) else { return false }
        try beginData(head, count: head.length)
        return true
    }

    /// Adds bytes to an unfinished frame, and processes it when it is complete.
    private func takeRemainder(_ bytes: UnsafeRawBufferPointer) throws(HTTP2ConnectionError) -> Int {
        if input.partial.count < HTTP2FrameHead.size {
            let count = min(bytes.count, HTTP2FrameHead.size - input.partial.count)
            unsafe input.partial.append(contentsOf: bytes[..<count])
            guard input.partial.count == HTTP2FrameHead.size else { return count }
            let head = unsafe input.partial.withUnsafeBytes { unsafe HTTP2FrameHead($0) }
            if try begins(head) {
                input.partial.removeAll(keepingCapacity: true)
            } else if head.length == 0 {
                try takePartial(head)
            }
            return count
        }
        let head = unsafe input.partial.withUnsafeBytes { unsafe HTTP2FrameHead($0) }
        let count = min(bytes.count, HTTP2FrameHead.size + head.length - input.partial.count)
        unsafe input.partial.append(contentsOf: bytes[..<count])
        if input.partial.count == HTTP2FrameHead.size + head.length { try takePartial(head) }
        return count
    }

    private func takePartial(_ head: HTTP2FrameHead) throws(HTTP2ConnectionError) {
        let frame = input.partial
        input.partial = []  // an idle connection must not hold memory
        let result = unsafe frame.withUnsafeBytes { bytes -> HTTP2ConnectionError? in
            do throws(HTTP2ConnectionError) {
                unsafe try received(head, UnsafeRawBufferPointer(rebasing: bytes[HTTP2FrameHead.size...]))
                return nil
            } catch {
                return error
            }
        }
        if let result { throw result }
    }

    private func received(_ head: HTTP2FrameHead, _ payload: UnsafeRawBufferPointer)
        throws(HTTP2ConnectionError)
    {
        switch HTTP2FrameType(rawValue: head.type) {
        case .data: unsafe try receivedPaddedData(head, payload)
        case .headers: unsafe try receivedHeaders(head, payload)
        case .continuation: unsafe try receivedContinuation(head, payload)
        case .priority:  // has no meaning any more
            if head.length != 5 { throw .init(.frameSizeError) }
            if head.streamID == 0 { throw .init(.protocolError) }
        case .resetStream: unsafe try receivedReset(head, payload)
        case .settings: unsafe try receivedSettings(head, payload)
        case .ping: unsafe try receivedPing(head, payload)
        case .goAway: unsafe try receivedGoAway(head, payload)
        case .windowUpdate: unsafe try receivedWindowUpdate(head, payload)
        case .pushPromise: throw .init(.protocolError)  // clients must not push, and ours refuses it
        case nil: break
        }
    }

    // DATA.

    /// Begins a DATA frame with `count` bytes of content. Its whole size counts for the windows, including
    /// the padding (section 6.9.1).
    private func beginData(_ head: HTTP2FrameHead, count: Int) throws(HTTP2ConnectionError) {
        guard head.streamID != 0 else { throw .init(.protocolError) }
        receivedBytes += head.length
        // No setting makes the window of a connection smaller than its first one.
        guard receivedBytes <= max(receiveWindow.size, 65_535) else { throw .init(.flowControlError) }
        input.dataStream = nil
        input.dataEndsStream = head.has(HTTP2Flag.endStream)
        input.dataLeft = count
        if let stream = stream(head.streamID) {
            if stream.isRemoteClosed {
                try resetForMistake(stream, .streamClosed)
            } else if stream.receivedBytes + head.length > fullStreamWindowBytes {
                try resetForMistake(stream, .flowControlError)
            } else if stream.resetCode == nil {
                stream.receivedBytes += head.length
                input.dataStream = stream
            }
        } else if isIdle(head.streamID) {
            throw .init(.protocolError)
        }
        if count == 0 { finishData() }
    }

    private func takeData(_ bytes: UnsafeRawBufferPointer) -> Int {
        let count = min(bytes.count, input.dataLeft)
        input.dataLeft -= count
        if let stream = input.dataStream {
            unsafe receivedData(stream, UnsafeRawBufferPointer(rebasing: bytes[..<count]))
        }
        if input.dataLeft == 0 { finishData() }
        return count
    }

    private func receivedPaddedData(
        _ head: HTTP2FrameHead, _ payload: UnsafeRawBufferPointer
    ) throws(HTTP2ConnectionError) {
        let content = unsafe try Self.withoutPadding(head, payload)
        try beginData(head, count: content.count)
        if content.count > 0 { _ = unsafe takeData(content) }
    }

    /// Ends a DATA frame. Sends WINDOW_UPDATE when half of an initial window is used.
    private func finishData() {
        if receivedBytes >= Int(limits.windowBytes) / 2 { renewWindow() }
        guard let stream = input.dataStream.take(), stream.isListed else { return }
        if input.dataEndsStream { endInput(stream) } else { openWindow(stream) }
    }

    /// Gives the connection its window back, and lets the windows of the streams grow with it.
    private func renewWindow() {
        guard let now = host?.now else { return }
        receiveWindow.measure(receivedBytes, at: now)
        let growthMax = receiveWindow.isInDemand(at: now) ? claimWindowGrowth() : 0
        let increment = receiveWindow.renew(receivedBytes, growthMax: growthMax)
        if withheldBytes == nil { appendWindowUpdate(0, increment) }
        withheldBytes? += increment
        receivedBytes = 0
        let size = min(receiveWindow.size, Int(limits.windowBytes) * limits.streamWindowFactorMax)
        guard size > fullStreamWindowBytes else { return }
        if streamWindowBytes == fullStreamWindowBytes { announceStreamWindows(size) }
        fullStreamWindowBytes = size
    }

    /// Sends WINDOW_UPDATE for the stream when half of its window, or of the initial one, is used, unless it
    /// is held back.
    final func openWindow(_ stream: HTTP2Stream) {
        let half = min(streamWindowBytes, Int(limits.windowBytes)) / 2
        if stream.holdsInput || stream.isInputPaused || stream.receivedBytes < half { return }
        appendWindowUpdate(stream.streamID, stream.receivedBytes)
        stream.receivedBytes = 0
    }

    /// Gives the stream its window back after `isInputPaused`.
    final func resumeInput(of stream: HTTP2Stream) {
        stream.isInputPaused = false
        guard stream.isListed, !stream.isRemoteClosed, stream.resetCode == nil, !isTerminated else { return }
        openWindow(stream)
        settle()
    }

    // Header blocks.

    private func receivedHeaders(
        _ head: HTTP2FrameHead, _ payload: UnsafeRawBufferPointer
    ) throws(HTTP2ConnectionError) {
        guard head.streamID != 0 else { throw .init(.protocolError) }
        var fragment = unsafe try Self.withoutPadding(head, payload)
        if head.has(HTTP2Flag.priority) {
            guard fragment.count >= 5 else { throw .init(.frameSizeError) }
            unsafe fragment = UnsafeRawBufferPointer(rebasing: fragment[5...])
        }
        let endsStream = head.has(HTTP2Flag.endStream)
        if head.has(HTTP2Flag.endHeaders) {
            return unsafe try receivedHeaders(head.streamID, fragment, endsStream: endsStream)
        }
        input.blockStreamID = head.streamID
        input.blockEndsStream = endsStream
        input.block = unsafe Array(fragment)
        input.continuations = 0
    }

    private func receivedContinuation(
        _ head: HTTP2FrameHead, _ payload: UnsafeRawBufferPointer
    ) throws(HTTP2ConnectionError) {
        guard input.blockStreamID != 0 else { throw .init(.protocolError) }
        input.continuations += 1
        guard input.continuations <= limits.continuationsMax else { throw .init(.enhanceYourCalm) }
        unsafe input.block.append(contentsOf: payload)
        guard head.has(HTTP2Flag.endHeaders) else { return }
        let block = input.block
        let endsStream = input.blockEndsStream
        input.block = []
        input.blockStreamID = 0
        let result = unsafe block.withUnsafeBytes { bytes -> HTTP2ConnectionError? in
            do throws(HTTP2ConnectionError) {
                unsafe try receivedHeaders(head.streamID, bytes, endsStream: endsStream)
                return nil
            } catch {
                return error
            }
        }
        if let result { throw result }
    }

    /// Decodes a header block. After an invalid one the connection must end, because the state of the decoder
    /// is unknown (RFC 9113 section 4.3).
    final func decode(
        _ block: UnsafeRawBufferPointer,
        _ field: (_ name: UnsafeRawBufferPointer, _ value: UnsafeRawBufferPointer) -> Void
    ) throws(HTTP2ConnectionError) {
        do throws(HPACKError) {
            unsafe try decoder.decode(block, field)
        } catch {
            throw .init(.compressionError)
        }
    }

    private static func withoutPadding(
        _ head: HTTP2FrameHead, _ payload: UnsafeRawBufferPointer
    ) throws(HTTP2ConnectionError) -> UnsafeRawBufferPointer {
        guard head.has(HTTP2Flag.padded) else { return unsafe payload }
        guard let padding = unsafe payload.first else { throw .init(.frameSizeError) }
        let end = payload.count - Int(padding)
        guard end >= 1 else { throw .init(.protocolError) }
        return unsafe UnsafeRawBufferPointer(rebasing: payload[1..<end])
    }
}
