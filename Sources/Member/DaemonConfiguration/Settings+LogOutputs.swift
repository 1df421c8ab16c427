import Wire

extension Settings {
    /// Reads the settings of the server's log as zap does for etcd: an empty one has its default, and an
    /// output may be the URL of a file.
    mutating func normalizeLogging() throws(ConfigurationFailure) {
        var logs = configuration.logs
        let defaults = ServerConfiguration.Logs()
        if logs.level.isEmpty { logs.level = defaults.level }
        if logs.level.lowercased() == "warning" { logs.level = "warn" }
        if logs.format.isEmpty { logs.format = defaults.format }
        logs.outputs = logs.outputs.isEmpty ? defaults.outputs : try logs.outputs.map(Self.withoutFileScheme)
        configuration.logs = logs
    }

    private static func withoutFileScheme(_ output: String) throws(ConfigurationFailure) -> String {
        guard output.lowercased().hasPrefix("file:/") else { return output }
        var path = output.dropFirst("file:".count)
        if path.hasPrefix("//") { path = path.dropFirst(2).trimmingPrefix("localhost") }
        guard path.hasPrefix("/"), !path.contains(where: "?#".contains),
            let bytes = percentDecoded(path.utf8)
        else {
            throw .invalid(
                "--log-outputs: \(goQuoted(output)) is not of the form file:///PATH. Give a plain path")
        }
        return String(decoding: bytes, as: UTF8.self)
    }
}
