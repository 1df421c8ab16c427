/// The bytes of large requests that a connection has received in the last few ticks.
struct UploadPace {
    /// The number of whole ticks that it looks back.
    static let ticks = 3
    /// A client that sends less counts as having stopped, so that a byte now and then keeps no memory.
    private static let recentBytesMin = 1024

    private var counts = (0, 0, 0, 0)

    var recentBytes: Int { counts.0 + counts.1 + counts.2 + counts.3 }
    var hasStopped: Bool { recentBytes < Self.recentBytesMin }

    mutating func add(_ bytes: Int) { counts.0 += bytes }

    mutating func tick() { counts = (0, counts.0, counts.1, counts.2) }
}
