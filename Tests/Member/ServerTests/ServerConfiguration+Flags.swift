import DaemonConfiguration

extension ServerConfiguration {
    /// The configuration of a daemon that is started with these flags, or nil if it would refuse them.
    init?(flags: [String]) {
        guard
            case .run(let configuration, _, _) = StartCommand.parse(StartInputs(arguments: ["etcd"] + flags))
        else { return nil }
        self = configuration
    }
}
