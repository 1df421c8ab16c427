import Synchronization

/// The upper half of the ids of a session's calls. No two sessions have the same one at a time, although the
/// numbers begin again after 2^32 connections: a watch may be older than that.
struct SessionNumber: ~Copyable {
    private static let numbers = Mutex<(last: UInt32, taken: Set<UInt32>)>((0, []))

    private let number: UInt32

    init() {
        number = Self.numbers.withLock { numbers in
            repeat {
                numbers.last &+= 1
            } while numbers.last == 0 || !numbers.taken.insert(numbers.last).inserted
            return numbers.last
        }
    }

    deinit { _ = Self.numbers.withLock { [number] in $0.taken.remove(number) } }

    func id(ofCall call: UInt32) -> UInt64 { UInt64(number) << 32 | UInt64(call) }
}
