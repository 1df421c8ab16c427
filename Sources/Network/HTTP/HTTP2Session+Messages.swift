/// Collects the messages that come in DATA frames.
extension HTTP2Session {
    final func receivedData(_ stream: HTTP2Stream, _ chunk: UnsafeRawBufferPointer) {
        if stream.isPage { return unsafe receivedBody(stream, chunk) }
        let before = stream.assembler.heldBytes
        unsafe cut(chunk, for: stream)
        if stream.isListed { partialBytes += stream.assembler.heldBytes - before }
        guard stream.isOpen else { return }
        if partialBytes > limits.partialBytesMax { return stream.abort(.tooManyUnfinishedBytes) }
        if stream.assembler.heldBytes > 0 { messageGrew(stream) }
    }

    private func cut(_ chunk: UnsafeRawBufferPointer, for stream: HTTP2Stream) {
        let limit = limits.messageBytesMax
        var offset = 0
        while stream.isOpen {
            switch unsafe stream.assembler.next(chunk, from: &offset, messageBytesMax: limit) {
            case .needsMore: return
            case .whole(let range, let isCompressed):
                unsafe deliver(UnsafeRawBufferPointer(rebasing: chunk[range]), isCompressed, to: stream)
            case .gathered(let message, let isCompressed):
                stream.gathered = message
                unsafe message.withUnsafeBytes { unsafe deliver($0, isCompressed, to: stream) }
                stream.gathered = nil
                if stream.claim != nil { messageEnded(stream) }
            case .refused(let status): return stream.abort(status)
            }
        }
    }

    private func deliver(_ bytes: UnsafeRawBufferPointer, _ isCompressed: Bool, to stream: HTTP2Stream) {
        guard isCompressed else {
            unsafe stream.received(RawSpan(_unsafeBytes: bytes))
            return
        }
        let limit = limits.messageBytesMax
        do throws(InflateError) {
            let plain = unsafe try inflated(gzip: bytes, limit: limit)
            unsafe stream.received(plain.span.bytes)
        } catch {
            stream.abort(Self.status(error, limit))
        }
    }

    /// The texts are those of grpc-go's rpc_util.go (recvAndDecompress).
    private static func status(_ error: InflateError, _ limit: Int) -> GRPCStatus {
        switch error {
        case .tooLarge:
            GRPCStatus(
                .resourceExhausted, "grpc: received message after decompression larger than max \(limit)")
        case .malformed:
            GRPCStatus(.internal, "grpc: failed to decompress the received message: gzip: invalid header")
        }
    }
}
