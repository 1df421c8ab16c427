#if ConfigProvider
    import Configuration
    import FoundationEssentials

    /// Where the settings of a provider are, and which of them are secrets.
    struct ProviderLayout: Sendable {
        let prefix: String
        let secrets: SecretsSpecifier<String, Bytes>

        init(prefix: String, secrets: SecretsSpecifier<String, Bytes>) {
            self.prefix = prefix.isEmpty || prefix.hasSuffix("/") ? prefix : prefix + "/"
            self.secrets = secrets
        }

        var range: KeyRange { .prefix(Bytes(prefix)) }

        func path(of key: AbsoluteConfigKey) -> String { key.components.joined(separator: "/") }
        func key(of key: AbsoluteConfigKey) -> Bytes { Bytes(prefix + path(of: key)) }
    }

    /// The settings at one revision. They are behind a function, so printing a snapshot shows none of them.
    struct ProviderSnapshot: ConfigSnapshot {
        /// It lacks the value, which may be a secret.
        struct WrongType: Error, CustomStringConvertible {
            let key: Bytes
            let type: ConfigType

            var description: String { "the value of the key \(key) in etcd is not of the type \(type)" }
        }

        static let name = "EtcdProvider"

        private let layout: ProviderLayout
        /// It takes a key with its prefix.
        let find: @Sendable (Bytes) -> Bytes?

        init(_ layout: ProviderLayout, find: @escaping @Sendable (Bytes) -> Bytes?) {
            (self.layout, self.find) = (layout, find)
        }

        var providerName: String { Self.name }

        func value(forKey name: AbsoluteConfigKey, type: ConfigType) throws -> LookupResult {
            let key = layout.key(of: name)
            guard let value = find(key) else { return LookupResult(encodedKey: key.text, value: nil) }
            guard let content = ConfigContent(value, as: type) else { throw WrongType(key: key, type: type) }
            let isSecret = layout.secrets.isSecret(key: layout.path(of: name), value: value)
            return LookupResult(encodedKey: key.text, value: ConfigValue(content, isSecret: isSecret))
        }
    }

    extension ConfigContent {
        fileprivate init?(_ value: Bytes, as type: ConfigType) {
            let text = String(validating: value.array, as: UTF8.self)
            func one<Item>(_ read: (String) -> Item?) -> Item? { text.flatMap { read($0[...].trimmed) } }
            func many<Item>(_ read: (String) -> Item?) -> [Item]? {
                let parts = text?.split { $0 == "," || $0.isNewline }.map(\.trimmed).filter { !$0.isEmpty }
                let items = parts?.compactMap(read)
                return items?.count == parts?.count ? items : nil
            }
            let content: Self? =
                switch type {
                case .string: text.map(Self.string)
                case .int: one(Int.init).map(Self.int)
                case .double: one(Double.init).map(Self.double)
                case .bool: one(Self.truth).map(Self.bool)
                case .bytes: .bytes(value.array)
                case .stringArray: many(\.self).map(Self.stringArray)
                case .intArray: many(Int.init).map(Self.intArray)
                case .doubleArray: many(Double.init).map(Self.doubleArray)
                case .boolArray: many(Self.truth).map(Self.boolArray)
                case .byteChunkArray:
                    many { Data(base64Encoded: $0).map(Array.init) }.map(Self.byteChunkArray)
                }
            guard let content else { return nil }
            self = content
        }

        private static func truth(_ word: String) -> Bool? {
            switch word.lowercased() {
            case "true", "yes", "on", "1": true
            case "false", "no", "off", "0": false
            default: nil
            }
        }
    }

    extension Substring {
        fileprivate var trimmed: String {
            String(drop(while: \.isWhitespace).reversed().drop(while: \.isWhitespace).reversed())
        }
    }
#endif
