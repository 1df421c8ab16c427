/// Features of etcd that this server does not have. They are refused at the start, with a text that names the
/// alternative.
enum UnsupportedFeature {
    static func refuse(_ settings: Settings) throws(ConfigurationFailure) {
        let configuration = settings.configuration
        let discovery = configuration.cluster.discovery
        let words: [(flag: String, isUsed: Bool, instead: String)] = [
            (
                "discovery", !discovery.url.isEmpty,
                "v2 discovery is gone; use --discovery-endpoints with --discovery-token, --discovery-srv or "
                    + "--initial-cluster"
            ),
            ("proxy", settings.versionTwo.proxy != "off", "clients reach every member directly"),
        ]
        for (flag, isUsed, instead) in words where isUsed {
            throw .invalid("--\(flag) is not supported by this build: \(instead)")
        }
    }
}
