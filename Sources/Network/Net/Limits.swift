/// The limits of this module, and what happens at each.
package enum NetLimits {
    /// The number of bytes read from a socket at a time, into a buffer that all connections of a loop share.
    package static let readBytes = 64 * 1024
    /// The same while `EventLoop.readsLittle`, and for a turn in the line while the loop is behind.
    static let littleReadBytes = 8 * 1024
    /// What a loop that is behind reads of a connection at once. One that has more gets into the line.
    static let firstReadBytes = 1024
    /// The time of a pass for reading new input, for the line of connections with more input, and for large
    /// output. Connections that have not had their turn by then are the first in the next pass.
    static let stepTime: Duration = .milliseconds(5)
    /// From this size on the output of a connection is large.
    static let largeOutputBytes = 64 * 1024
    /// The number of reads of one connection in one pass. After them it waits for the next pass.
    static let readsPerPass = 4
    /// The size of the output written at a time, and of what a connection keeps while its socket accepts
    /// nothing. The machine is asked for more only when the peer reads again.
    package static let writeBytes = 256 * 1024
    /// The number of writes of one connection in one pass. After them it waits for the next pass.
    static let writesPerPass = 4
    /// The number of events read from epoll at a time.
    static let eventsPerPass = 256
    /// The pause of a listener when descriptors or connections have run out.
    static let acceptPause: Duration = .milliseconds(100)
    /// The time for which a connection that this side ends tries to send its last bytes to a peer that does
    /// not read.
    static let lastWords: Duration = .seconds(60)
    /// The time for which a connection that this side ends waits for the other side to close it too.
    static let linger: Duration = .seconds(1)
    /// The number of addresses of one name that are tried.
    static let addressesMax = 16
    /// The time after which the next address of a name is dialled beside those that have not answered. It is
    /// the fallback delay of Go's net.Dialer.
    static let nextAddressDelay: Duration = .milliseconds(300)
    /// The number of addresses of one name that are compared with those of another. No DNS answer holds more.
    static let comparedAddressesMax = 4096
    /// The number of names that one resolver looks up at once, each on its own thread. Further ones fail with
    /// EAI_AGAIN.
    static let lookupsMax = 16
    /// The number of descriptors reserved for files; it is the same in etcd's server/embed.
    package static let reservedDescriptors = 150
    /// So many of them are lent to probes and to peers while clients hold all the others.
    static let probeDescriptors = 16
    static let peerDescriptors = 64
}
