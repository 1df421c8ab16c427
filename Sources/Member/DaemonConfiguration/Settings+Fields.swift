import GoFlags
import Wire

extension Settings {
    /// The value of each flag that has an effect, without passwords.
    var fields: [ConfigurationNotice.Field] {
        FlagTable.all.filter { !$0.isIgnored && $0.idle == nil && $0.name != "version" && $0.name != "check" }
            .map { flag in
                var text = flag.text(in: self)
                if case .features = flag.target {
                    text = FeatureGates.Feature.allCases
                        .map { "\($0.rawValue)=\(configuration.features.isEnabled($0))" }.joined(
                            separator: ",")
                }
                return .init(
                    name: flag.name, value: text.isEmpty ? "" : Secrets.hidden(in: text, ofFlag: flag.name))
            }
    }
}

extension ServerConfiguration {
    /// The settings that all members should have alike, by their flags. Equal meanings have equal texts, and
    /// none is a path or a secret, because the metrics show them to anybody.
    package var sharedSettings: KeyValuePairs<String, String> {
        let retention =
            switch compaction.automatic {
            case .off: "off"
            case .periodic(let time): time.goText
            case .revision(let count): "\(count) revisions"
            }
        return [
            "auto-compaction-retention": retention,
            "max-txn-ops": "\(limits.txnOperationsMax)",
            "max-request-bytes": "\(limits.requestBytes)",
            "audit-log": logs.audit.isEmpty ? "off" : "on",
            "heartbeat-interval": consensus.heartbeatInterval.goText,
            "election-timeout": consensus.electionTimeout.goText,
        ]
    }
}
