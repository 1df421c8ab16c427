#if ConfigProvider
    import Configuration
    import Logging
    import ServiceLifecycle
    import Synchronization

    /// Gives the keys below a prefix to a `ConfigReader` of swift-configuration, which finds `db.port` at
    /// `PREFIX/db/port`.
    ///
    /// It follows the keys while it runs as a service, and keeps their last state through an outage. Only the
    /// reader's `fetch` methods ask the cluster, and fail without it.
    public final class EtcdProvider: ConfigProvider, Service, CustomStringConvertible {
        private struct Subscriber {
            /// Nil for one that wants every snapshot.
            let key: Bytes?
            let snapshots: AsyncStream<ProviderSnapshot>.Continuation
        }

        private struct State {
            var snapshot: ProviderSnapshot
            /// The state of the view that `run` follows now.
            var followed: LiveView.State?
            var subscribers: [Int: Subscriber] = [:]
            var lastID = 0
        }

        private let client: Client
        private let layout: ProviderLayout
        private let state: Mutex<State>

        /// Reads the keys, and throws if that is not possible within the client's timeout.
        ///
        /// - Parameters:
        ///   - client: Its logger hears of outages and refusals.
        ///   - prefix: It gets a last slash if it has none.
        ///   - secrets: The values that swift-configuration keeps out of its logs, by their keys without the
        ///     prefix, such as `db/password`.
        public init(
            _ client: Client, prefix: String, secrets: SecretsSpecifier<String, Bytes> = .all
        ) async throws(EtcdError) {
            self.client = client
            layout = ProviderLayout(prefix: prefix, secrets: secrets)
            let found = try await client.read(layout.range, within: client.timeout)
            let keys = Dictionary(uniqueKeysWithValues: found.map { ($0.key, $0.value) })
            state = Mutex(State(snapshot: ProviderSnapshot(layout) { keys[$0] }))
        }

        public var providerName: String { ProviderSnapshot.name }
        public var description: String { "\(providerName)[\(layout.prefix)]" }

        /// True while the keys may have changed unseen: when it does not run, or is cut off or refused.
        public var isStale: Bool { state.withLock { $0.followed?.isStale ?? true } }

        /// Follows the keys until a cancellation or a graceful shutdown. No error of the cluster ends it,
        /// because that would end the other services of its group.
        public func run() async {
            await cancelWhenGracefulShutdown { [self] in
                while !Task.isCancelled {
                    do throws(EtcdError) {
                        for try await next in client.view(layout.range) { publish(next) }
                    } catch {
                        state.withLock { $0.followed = nil }
                        if Task.isCancelled { return }
                        client.logger?.warning(
                            "the configuration cannot be read, so its last state stays",
                            metadata: ["prefix": "\(layout.prefix)", "error": "\(error)"])
                        await client.rest(.seconds(5))
                    }
                }
            }
        }

        private func publish(_ next: LiveView.State) {
            let snapshot = ProviderSnapshot(layout) { next[$0] }
            state.withLock { state in
                for subscriber in state.subscribers.values {
                    if let key = subscriber.key, state.snapshot.find(key) == next[key] { continue }
                    subscriber.snapshots.yield(snapshot)
                }
                (state.snapshot, state.followed) = (snapshot, next)
            }
        }

        public func snapshot() -> any ConfigSnapshot { state.withLock { $0.snapshot } }

        public func value(forKey key: AbsoluteConfigKey, type: ConfigType) throws -> LookupResult {
            try snapshot().value(forKey: key, type: type)
        }

        public func fetchValue(forKey key: AbsoluteConfigKey, type: ConfigType) async throws -> LookupResult {
            let found = try await client.read(.key(layout.key(of: key)), within: client.timeout).first?.value
            return try ProviderSnapshot(layout) { _ in found }.value(forKey: key, type: type)
        }

        nonisolated(nonsending) public func watchValue<Return: ~Copyable>(
            forKey key: AbsoluteConfigKey, type: ConfigType,
            updatesHandler:
                nonisolated(nonsending) (ConfigUpdatesAsyncSequence<Result<LookupResult, any Error>, Never>)
                async throws -> Return
        ) async throws -> Return {
            let (id, snapshots) = subscribe(to: layout.key(of: key))
            defer { unsubscribe(id) }
            let values = snapshots.map { snapshot in Result { try snapshot.value(forKey: key, type: type) } }
            return try await updatesHandler(.init(values))
        }

        nonisolated(nonsending) public func watchSnapshot<Return: ~Copyable>(
            updatesHandler:
                nonisolated(nonsending) (ConfigUpdatesAsyncSequence<any ConfigSnapshot, Never>) async throws
                -> Return
        ) async throws -> Return {
            let (id, snapshots) = subscribe(to: nil)
            defer { unsubscribe(id) }
            return try await updatesHandler(.init(snapshots.map { $0 as any ConfigSnapshot }))
        }

        /// The stream begins with the present state, and a slow reader skips to the newest.
        private func subscribe(to key: Bytes?) -> (id: Int, AsyncStream<ProviderSnapshot>) {
            let (stream, end) = AsyncStream<ProviderSnapshot>.makeStream(bufferingPolicy: .bufferingNewest(1))
            return state.withLock { state in
                state.lastID += 1
                state.subscribers[state.lastID] = Subscriber(key: key, snapshots: end)
                end.yield(state.snapshot)
                return (state.lastID, stream)
            }
        }

        private func unsubscribe(_ id: Int) {
            state.withLock { $0.subscribers.removeValue(forKey: id) }?.snapshots.finish()
        }
    }
#endif
