import CPlatform
import Glibc
import Invariants

/// Moves the input of a connection to another one inside the kernel, by splice(2). The process must ignore
/// SIGPIPE.
package struct Shortcut {
    /// All shortcuts of a loop can share one, because it is empty between their uses.
    package final class Pipe {
        fileprivate let input: Descriptor
        fileprivate let output: Descriptor

        package init() throws(NetError) {
            var ends: [Int32] = [-1, -1]
            _ = try checked("pipe2", unsafe platform_pipe(&ends, Int32(NetLimits.writeBytes)))
            output = Descriptor(owning: ends[0])
            input = Descriptor(owning: ends[1])
        }
    }

    private(set) weak var target: Connection?
    private let pipe: Pipe

    package init(to target: Connection, through pipe: Pipe) { (self.target, self.pipe) = (target, pipe) }

    /// Returns nil, and moves nothing, if there is no input, at its end, and after an error: a read tells
    /// which. Otherwise it returns what the target has not taken, which is mostly nothing.
    func move(from source: Int32, to sink: Int32) -> [UInt8]? {
        let count = platform_splice(source, pipe.input.number, NetLimits.writeBytes)
        guard count > 0 else { return nil }
        let left = Int(count - max(0, platform_splice(pipe.output.number, sink, Int(count))))
        if left == 0 { return [] }
        // One read takes all that a pipe holds.
        return unsafe [UInt8](unsafeUninitializedCapacity: left) { buffer, filled in
            filled = unsafe read(pipe.output.number, buffer.baseAddress, left)
            invariant(filled == left, "A pipe did not give back the bytes that it had taken.")
        }
    }
}
