import Telemetry
import Wire
import YAML

extension Settings {
    /// When the log file is set aside; nil without --enable-log-rotation.
    func logRotation() throws(ConfigurationFailure) -> LogRotation? {
        guard configuration.logs.rotationEnabled else { return nil }
        var rotation = LogRotation()
        for entry in try rotationOptions() {
            let (name, text) = (entry.key.lowercased(), entry.value.text ?? "")
            switch name {
            case "maxsize":
                let megabytes = try Self.count(name, text)
                if megabytes > 0 { rotation.bytesMax = megabytes << 20 }
            case "maxage": rotation.daysMax = try Self.count(name, text)
            case "maxbackups": rotation.filesMax = try Self.count(name, text)
            case "localtime": rotation.usesLocalTime = try Self.truth(name, text)
            case "compress": rotation.compresses = try Self.truth(name, text)
            default: break
            }
        }
        return rotation
    }

    /// JSON is YAML.
    private func rotationOptions() throws(ConfigurationFailure) -> [YAMLNode.Entry] {
        let reason: String
        do throws(YAMLFailure) {
            let options = try YAMLComposer.compose(configuration.logs.rotationConfiguration)
            if case .mapping(let entries, _) = options { return entries }
            reason = "it is no JSON object"
        } catch {
            reason = error.text
        }
        throw .invalid("improperly formatted --log-rotation-config-json: \(reason)")
    }

    private static func count(_ name: String, _ text: String) throws(ConfigurationFailure) -> Int {
        guard let number = Int(text), 0...1_000_000 ~= number else {
            throw refusal("\(name) must be 0 to 1000000", text)
        }
        return number
    }

    private static func truth(_ name: String, _ text: String) throws(ConfigurationFailure) -> Bool {
        guard let value = Bool(text) else { throw refusal("\(name) must be true or false", text) }
        return value
    }

    private static func refusal(_ rule: String, _ text: String) -> ConfigurationFailure {
        .invalid("invalid --log-rotation-config-json: \(rule), not \(goQuoted(text))")
    }
}
