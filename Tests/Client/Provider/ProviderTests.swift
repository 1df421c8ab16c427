// deployment/client_package_test.py runs these in a package with the trait, and a server at ETCD_ENDPOINT.
import Configuration
import ConfigurationTesting
import EtcdClient
import Foundation
import InMemoryLogging
import Logging
import ServiceLifecycle
import Synchronization
import Testing

private func connect(as user: String = "root", logger: Logger = .init(label: "test")) throws -> Client {
    var settings = Configuration(endpoints: [
        try #require(ProcessInfo.processInfo.environment["ETCD_ENDPOINT"])
    ])
    settings.credentials = .init(name: user, password: "pw")
    return try Client(settings, logger: logger)
}

/// The provider runs in a group, which has to end by a graceful shutdown.
private func running(_ provider: EtcdProvider, _ body: () async throws -> Void) async throws {
    let group = ServiceGroup(services: [provider], logger: Logger(label: "test"))
    async let ended: Void = group.run()
    while provider.isStale { await Task.yield() }
    try await body()
    await group.triggerGracefulShutdown()
    try await ended
    #expect(provider.isStale)
}

private final class Reporter: AccessReporter {
    let lines = Mutex<[String]>([])

    func report(_ event: AccessEvent) {
        lines.withLock { $0.append("\(event.result) \(event.providerResults.map(\.result))") }
    }
}

@Suite(.timeLimit(.minutes(2))) struct ProviderTests {
    private let client: Client

    init() throws { client = try connect() }

    private func put(_ values: [String: String], below prefix: String) async throws {
        try await client.transaction(then: values.map { .put(prefix + $0, $1) })
    }

    @Test func passesTheTestsOfSwiftConfiguration() async throws {
        let values = [
            "string": "Hello", "other/string": "Other Hello", "int": "42", "other/int": " 24\r\n",
            "double": "3.14", "other/double": "2.72\n", "bool": "true", "other/bool": "Off",
            "bytes": "magic", "other/bytes": "magic2",
            "stringy/array": "Hello,World", "other/stringy/array": "Hello\r\nSwift\r\n",
            "inty/array": "42, 24", "other/inty/array": "16,\n32,\n",
            "doubly/array": "3.14,2.72", "other/doubly/array": "0.9,1.8",
            "booly/array": "yes,no", "other/booly/array": "0,1,TRUE",
            "byteChunky/array": "bWFnaWM=,bWFnaWMy", "other/byteChunky/array": "bWFnaWM=,bWFnaWMy,bWFnaWM=",
        ]
        try await put(values, below: "/all/")
        let provider = try await EtcdProvider(client, prefix: "/all")
        try await ProviderCompatTest(provider: provider).runTest()
        try await running(provider) { try await ProviderCompatTest(provider: provider).runTest() }
    }

    @Test func aSnapshotNeverShowsHalfOfATxn() async throws {
        try await put(["a": "0", "b": "0"], below: "/pair/")
        let provider = try await EtcdProvider(client, prefix: "/pair/")
        let config = ConfigReader(provider: provider)
        let first = config.snapshot()
        try await running(provider) {
            async let written: Void = {
                for turn in 1...300 { try await put(["a": "\(turn)", "b": "\(turn)"], below: "/pair/") }
            }()
            try await config.watchSnapshot { snapshots in
                for await snapshot in snapshots {
                    #expect(snapshot.int(forKey: "a") == snapshot.int(forKey: "b"))
                    if snapshot.int(forKey: "a") == 300 { break }
                }
            }
            try await written
        }
        #expect(first.int(forKey: "a") == 0)
    }

    @Test func aWatchOfAValueTellsOnlyItsChanges() async throws {
        let provider = try await EtcdProvider(client, prefix: "/one/")
        let config = ConfigReader(provider: provider)
        try await running(provider) {
            try await config.watchInt(forKey: "limit", default: -1) { updates in
                var next = updates.makeAsyncIterator()
                #expect(await next.next(isolation: nil) == -1)
                for value in [7, 8] {
                    try await put(["other": "\(value)"], below: "/one/")
                    while config.int(forKey: "other") != value { await Task.yield() }
                    async let written: Void = put(["limit": "\(value)"], below: "/one/")
                    #expect(await next.next(isolation: nil) == value)
                    try await written
                }
                try await client.delete("/one/limit")
                #expect(await next.next(isolation: nil) == -1)
            }
        }
    }

    @Test func onlyAFetchIsFreshWithoutTheService() async throws {
        let config = ConfigReader(provider: try await EtcdProvider(client, prefix: "/fetch/"))
        try await put(["key": "new"], below: "/fetch/")
        #expect(try await config.fetchString(forKey: "key") == "new")
        #expect(config.string(forKey: "key") == nil)
    }

    @Test(arguments: [true, false]) func noLogShowsASecret(byDefault: Bool) async throws {
        try await put(["db/password": "hunter2", "db/host": "db-1"], below: "/secret/")
        let provider =
            byDefault
            ? try await EtcdProvider(client, prefix: "/secret/")
            : try await EtcdProvider(client, prefix: "/secret/", secrets: .specific(["db/password"]))
        let reporter = Reporter()
        let config = ConfigReader(provider: provider, accessReporter: reporter)
        #expect(config.string(forKey: "db.password") == "hunter2")
        #expect(config.string(forKey: "db.host") == "db-1")
        let error = #expect(throws: (any Error).self) { try config.requiredInt(forKey: "db.password") }
        #expect(
            "\(try #require(error))"
                == "the value of the key /secret/db/password in etcd is not of the type int")
        let shown =
            reporter.lines.withLock { $0.joined() } + String(reflecting: [provider, provider.snapshot()])
        #expect(!shown.contains("hunter2") && shown.contains("db-1") != byDefault)
    }

    @Test func aRefusalLaterKeepsTheLastStateUntilTheRightIsBack() async throws {
        try await put(["key": "old"], below: "/right/")
        try await client.addUser("app", password: "pw")
        try await client.grantRole("root", to: "app")
        let log = InMemoryLogHandler()
        let provider = try await EtcdProvider(
            connect(as: "app", logger: Logger(label: "test") { _ in log }), prefix: "/right/")
        let config = ConfigReader(provider: provider)
        try await client.revokeRole("root", from: "app")
        try await put(["key": "new"], below: "/right/")
        let service = Task { await provider.run() }
        while !log.entries.contains(where: { "\($0.message)".contains("last state") }) { await Task.yield() }
        #expect(provider.isStale && config.string(forKey: "key") == "old")
        try await client.grantRole("root", to: "app")
        try await config.watchString(forKey: "key") { updates in _ = await updates.contains("new") }
        #expect(!provider.isStale)
        service.cancel()
        await service.value
    }

    @Test func aUserWithoutThePrefixIsRefusedAtTheStart() async throws {
        let error = await #expect(throws: EtcdError.self) {
            try await EtcdProvider(connect(as: "nobody"), prefix: "/all/")
        }
        #expect(error?.code == .permissionDenied)
    }
}
