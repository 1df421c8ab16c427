// swift-tools-version: 6.2
import PackageDescription

/// Swift 6.2 builds the sources too (Wire/Swift62.swift), but has other ideas of what is unsafe.
#if compiler(>=6.3)
    let warnings: [SwiftSetting] = [
        .treatAllWarnings(as: .error), .treatWarning("DeprecatedDeclaration", as: .warning),
    ]
#else
    let warnings: [SwiftSetting] = []
#endif

/// Settings every Swift target of ours shares: Swift 6 mode, no warnings.
let common =
    warnings + [.enableUpcomingFeature("ExistentialAny"), .enableUpcomingFeature("MemberImportVisibility")]

/// Modules also mark what is unsafe. Tests cannot, because of the code into which `#expect` expands.
let strict: [SwiftSetting] = common + [.strictMemorySafety()]

let protobuf: Target.Dependency = .product(name: "SwiftProtobuf", package: "swift-protobuf")
let logging: Target.Dependency = .product(name: "Logging", package: "swift-log")
let heap: Target.Dependency = .product(name: "HeapModule", package: "swift-collections")
let deque: Target.Dependency = .product(name: "DequeModule", package: "swift-collections")
let histogram: Target.Dependency = .product(name: "Histogram", package: "hdrhistogram-swift")
let arguments: Target.Dependency = .product(name: "ArgumentParser", package: "swift-argument-parser")
let provider: [Target.Dependency] = [
    ("Configuration", "swift-configuration"), ("ServiceLifecycle", "swift-service-lifecycle"),
].map { .product(name: $0, package: $1, condition: .when(traits: ["ConfigProvider"])) }

/// A module of the house; tools/tidy lets it import only `dependencies` and Invariants.
func module(_ name: String, _ dependencies: [Target.Dependency], exclude: [String] = []) -> Target {
    .target(
        name: name, dependencies: ["Invariants"] + dependencies, exclude: ["README.md"] + exclude,
        swiftSettings: strict)
}

/// An executable, with the settings of a module.
func program(_ name: String, _ modules: [Target.Dependency], plugins: [Target.PluginUsage] = []) -> Target {
    .executableTarget(name: name, dependencies: modules, swiftSettings: strict, plugins: plugins)
}

/// Every test target has the helpers of Tests/TestSupport. Tests are not optimised even when the modules
/// under them are: that would take far longer than running them.
func tests(
    _ name: String, _ dependencies: [Target.Dependency], exclude: [String] = [], resources: [Resource] = []
) -> Target {
    .testTarget(
        name: name, dependencies: ["TestSupport"] + dependencies, exclude: exclude, resources: resources,
        swiftSettings: common + [.unsafeFlags(["-Onone"])])
}

let package = Package(
    name: "swift-etcd",
    products: [
        // The one product for other packages. A program named here would bring them its modules, whose names
        // may be taken. For a library of no kind SwiftPM builds every tool of every dependency, even protoc.
        .library(name: "EtcdClient", type: .static, targets: ["EtcdClient"])
    ],
    traits: [
        .trait(name: "ConfigProvider", description: "Adds EtcdProvider, a provider for swift-configuration.")
    ],
    dependencies: [
        // Without its traits it needs FoundationEssentials only. Foundation would bring ICU: 45 MB.
        .package(url: "https://github.com/apple/swift-protobuf", from: "1.39.0", traits: []),
        .package(url: "https://github.com/apple/swift-log", from: "1.16.2"),
        // Queues, and the heap of timers, of leases that are due and of the simulation's events.
        .package(url: "https://github.com/apple/swift-collections", from: "1.6.0"),
        // The tools' command lines; it needs FoundationEssentials only, and the daemon does not use it.
        .package(url: "https://github.com/apple/swift-argument-parser", from: "1.8.2"),
        // The load generator's latencies; it brings swift-numerics, neither needs Foundation.
        .package(url: "https://github.com/HdrHistogram/hdrhistogram-swift", from: "0.2.0"),
        // These two are fetched and built only with the trait ConfigProvider.
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0"),
        .package(url: "https://github.com/swift-server/swift-service-lifecycle", from: "2.8.0"),
    ],
    // The examples, the micro benchmarks (Benchmarks/README.md), and what tests share.
    targets: [
        .executableTarget(name: "worker", dependencies: ["EtcdClient"], path: "Examples/Worker"),
        .executableTarget(
            name: "swift-client", dependencies: ["EtcdClient", logging], path: "Tests/Client/Recipes"),
        .executableTarget(
            name: "getting-started", dependencies: ["EtcdClient"], path: "Examples/GettingStarted",
            swiftSettings: common),
        .target(
            name: "Workloads",
            dependencies: [
                "Services", "Store", "MVCC", "Backend", "Journal", "HTTP", "Net", "Raft", "EtcdAPI", "Wire",
                "Replication", "CPlatform", protobuf,
            ],
            path: "Benchmarks/Workloads", swiftSettings: strict),
        .target(name: "CAllocations", path: "Benchmarks/CAllocations"),
        .executableTarget(
            name: "allocations", dependencies: ["Workloads", "CAllocations", arguments],
            path: "Benchmarks/Allocations", swiftSettings: strict),
        .target(
            name: "TestSupport", dependencies: ["Net", "Pacing", "Raft", logging], path: "Tests/TestSupport",
            swiftSettings: common),
    ],
    swiftLanguageModes: [.v6]
)

/// Adds the modules of Sources/FOLDER and their tests in Tests/FOLDER. A module imports only from its own
/// subject and from those before it; tools/tidy checks that.
@MainActor func subject(_ folder: String, _ targets: [Target]) {
    for target in targets { target.path = "\(target.isTest ? "Tests" : "Sources")/\(folder)/\(target.name)" }
    package.targets += targets
}

subject(
    "C",
    [
        .systemLibrary(name: "CLMDB", providers: [.apt(["liblmdb-dev"])]),
        .systemLibrary(name: "CZlib", providers: [.apt(["zlib1g-dev"])]),
        .systemLibrary(name: "CDeflate", providers: [.apt(["libdeflate-dev"])]),
        .systemLibrary(name: "CLZ4", providers: [.apt(["liblz4-dev"])]),
        .systemLibrary(name: "COpenSSL", providers: [.apt(["libssl-dev"])]),
        .systemLibrary(name: "CCrypt", providers: [.apt(["libcrypt-dev"])]),
        .systemLibrary(name: "CYAML", providers: [.apt(["libyaml-dev"])]),
        .systemLibrary(name: "CMalloc"),
        .target(name: "CPlatform", linkerSettings: [.linkedLibrary("resolv")]),
        .target(name: "COpenSSLStart", linkerSettings: [.linkedLibrary("crypto")]),
        .target(name: "CAllocator", linkerSettings: [.linkedLibrary("jemalloc")]),
        // nghttp2 is the tests' judge of what we write.
        .systemLibrary(name: "CNgHTTP2", providers: [.apt(["libnghttp2-dev"])]),
    ])

// They put the files of the console, and the commit for `etcd --version`, into the programs.
subject("Plugins", ["PagesPlugin", "CommitPlugin"].map { .plugin(name: $0, capability: .buildTool()) })

subject(
    "Support",
    [
        .target(name: "Invariants", exclude: ["README.md"], swiftSettings: strict),
        // Swift 6.2 has to be told the lifetimes of WireEncoding.swift.
        .target(
            name: "Wire", dependencies: ["Invariants"], exclude: ["README.md"],
            swiftSettings: strict + [.enableExperimentalFeature("Lifetimes")]),
        // Generated code reads its `nonisolated(unsafe)` default instances without the word `unsafe`.
        .target(
            name: "EtcdAPI", dependencies: ["Wire", protobuf], exclude: ["Protos", "README.md"],
            swiftSettings: common),
        module("FileOwner", []),
        module("Time", []),
        module("GoFlags", ["Wire"]),
        module("Notation", ["GoFlags", "Wire"]),
        module("YAML", ["CYAML", "Wire"]),
        module("Terminal", ["GoFlags", "Wire", "CPlatform", arguments]),
        module("Telemetry", ["FileOwner", "Wire", "CPlatform", "CZlib", "Notation", logging]),
        tests("InvariantsTests", ["Invariants"]),
        tests("WireTests", ["Wire"]),
        tests("EtcdAPITests", ["EtcdAPI", protobuf]),
        tests("FileOwnerTests", ["FileOwner"]),
        tests("GoFlagsTests", ["GoFlags"]),
        tests("YAMLTests", ["YAML"]),
        tests("NotationTests", ["Notation", "GoFlags"]),
        tests("TerminalTests", ["Terminal", "Wire", arguments]),
        tests("TelemetryTests", ["Telemetry", logging]),
    ])

subject(
    "Consensus",
    [
        module("Raft", []),
        module("Replication", ["Raft", "Time"]),
        tests("RaftTests", ["Raft"], resources: [.copy("Scripts")]),
        tests("ReplicationTests", ["Replication", "Raft"]),
    ])

subject(
    "Network",
    [
        module("HPACK", []),
        module("Scheduling", [deque]),
        module("Net", ["Time", "CPlatform", heap]),
        module("TLS", ["FileOwner", "Net", "COpenSSL", "CPlatform", "Wire", "Notation"]),
        module("HTTP", ["HPACK", "CZlib", "Net", "Wire", "CPlatform", "Scheduling", deque]),
        tests("HPACKTests", ["HPACK", "CNgHTTP2"]),
        tests("SchedulingTests", ["Scheduling"]),
        tests("NetTests", ["Net", "CPlatform"]),
        tests("TLSTests", ["TLS", "Net", "COpenSSL", "EtcdClient", "HTTP"]),
        tests("HTTPTests", ["HTTP", "Net", "Scheduling", "CNgHTTP2", "CPlatform"]),
    ])

subject(
    "Storage",
    [
        module("Pacing", ["CPlatform"]),
        module("Backend", ["Pacing", "FileOwner", "CLMDB", "CLZ4", "CPlatform"]),
        module("Bolt", ["Wire", "CPlatform"]),
        module("MVCC", ["Pacing", "Backend", "Wire", "CPlatform", "Scheduling", deque, heap]),
        module(
            "Journal",
            [
                "Pacing", "FileOwner", "Raft", "Wire", "CDeflate", "CLZ4", "CPlatform", "COpenSSL",
                "COpenSSLStart",
            ]),
        module(
            "Store",
            ["MVCC", "Backend", "EtcdAPI", "Wire", "Raft", "Time", "COpenSSL", "CCrypt", protobuf, heap]),
        tests("PacingTests", ["Pacing"]),
        tests("BackendTests", ["Backend", "CLMDB", "Pacing"]),
        tests("BoltTests", ["Bolt"], resources: [.copy("Fixtures")]),
        tests("MVCCTests", ["MVCC", "Backend", "Pacing", "Wire"]),
        tests(
            "JournalTests", ["Journal", "Simulation", "Net", "Raft", "Wire", "CPlatform"],
            resources: [.copy("Fixtures")]),
        tests("StoreTests", ["Store", "MVCC", "Backend", "EtcdAPI", "Wire", "Raft", "COpenSSL", protobuf]),
    ])

subject(
    "Backup",
    [
        module("Archive", ["Pacing", "Journal", "Raft", "Wire", "CPlatform", "Notation"]),
        module(
            "Transfer",
            [
                "Pacing", "Archive", "Bolt", "Backend", "MVCC", "Journal", "Store", "Raft", "Wire",
                "COpenSSL", "CPlatform", "FileOwner",
            ]),
        tests("ArchiveTests", ["Archive", "Journal", "Raft"]),
        tests("TransferTests", ["Transfer", "Backend", "Journal", "MVCC", "Raft", "Store"]),
    ])

subject(
    "Serving",
    [
        module("Gateway", ["Scheduling", "HTTP", "Net", "EtcdAPI", "Wire", "COpenSSL", deque]),
        module(
            "Profiling", ["HTTP", "Net", "CPlatform", "Notation", "EtcdAPI", protobuf], exclude: ["Protos"]),
        module(
            "Tracing", ["GoFlags", "HTTP", "Net", "TLS", "Wire", "Telemetry", "EtcdAPI", logging, protobuf],
            exclude: ["Protos"]),
        module(
            "Services",
            [
                "Replication", "Raft", "Store", "MVCC", "Backend", "HTTP", "Net", "EtcdAPI", "Wire",
                "Telemetry", "Scheduling", "Notation", "GoFlags", deque, protobuf, logging,
            ]),
        module(
            "Peers",
            [
                "Pacing", "Net", "HTTP", "TLS", "Transfer", "Raft", "Journal", "Store", "EtcdAPI", "Wire",
                "Telemetry", "Notation", logging,
            ]),
        tests("GatewayTests", ["Gateway", "HTTP", "EtcdAPI", "Wire", protobuf]),
        tests("ProfilingTests", ["Profiling", "Wire"]),
        tests("TracingTests", ["Tracing", "HTTP", "Net", "Telemetry", logging]),
        tests(
            "ServicesTests",
            [
                "Services", "Store", "MVCC", "Backend", "HTTP", "Net", "EtcdAPI", "Wire", "Raft",
                "Replication", "Telemetry", "CNgHTTP2", "CPlatform", protobuf, logging,
            ]),
        tests(
            "PeersTests",
            ["Peers", "HTTP", "Net", "Raft", "Journal", "Store", "Telemetry", "CPlatform", logging]),
    ])

subject(
    "Client",
    [
        module(
            "Undo",
            [
                "EtcdClient", "EtcdAPI", "Archive", "Transfer", "Journal", "Wire", "KubernetesObjects",
                "YAML", "Notation", heap, protobuf,
            ]),
        module("Doctor", ["EtcdClient", "EtcdAPI", "Telemetry", "Wire", "Notation"]),
        .target(
            name: "Console",
            dependencies: [
                "Doctor", "EtcdClient", "HTTP", "Net", "Wire", "Undo", "KubernetesObjects", "Archive",
                "Gateway", "EtcdAPI", "TLS",
            ],
            exclude: ["README.md", "Pages"], swiftSettings: strict, plugins: ["PagesPlugin"]),
        module("KubernetesObjects", ["Archive", "Wire"]),
        module(
            "EtcdClient",
            ["Net", "HTTP", "TLS", "EtcdAPI", "Wire", "Notation", logging, protobuf] + provider),
        tests("UndoTests", ["Undo", "Archive", "EtcdAPI"]),
        tests("DoctorTests", ["Doctor", "EtcdAPI"]),
        tests("ConsoleTests", ["Console", "EtcdAPI"]),
        tests("KubernetesObjectsTests", ["KubernetesObjects"]),
        tests(
            "EtcdClientTests", ["EtcdClient", "Doctor", "EtcdAPI", "HTTP", "Net", "TLS", logging, protobuf]),
    ])

/// The modules of a member's state, and those of all of a member but its process.
let state: [Target.Dependency] = [
    "Raft", "Replication", "Journal", "Store", "MVCC", "Backend", "Pacing", "Transfer", "Telemetry", "Time",
    "Wire", logging,
]
let member = state + ["Recovery", "RunningMember", "Supervision", "Services", "HTTP", "Net", "EtcdAPI"]

subject(
    "Member",
    [
        module(
            "DaemonConfiguration",
            ["GoFlags", "Net", "Store", "Raft", "Telemetry", "Wire", "CPlatform", "YAML", "Notation"]),
        module("Recovery", state + ["Net"]),
        module("RunningMember", state + ["Recovery", "Services", "Net", "Scheduling", "CPlatform"]),
        module("Supervision", state + ["RunningMember", "Recovery", "Services", "EtcdAPI", protobuf]),
        module(
            "Server",
            member + [
                "Archive", "Scheduling", "Doctor", "EtcdClient", "Undo", "Peers", "TLS", "Gateway", "Console",
                "Profiling", "Tracing", "DaemonConfiguration", "CPlatform", "FileOwner", "GoFlags", protobuf,
            ]),
        module("Simulation", member + ["Archive", "Scheduling", heap]),
        tests(
            "DaemonConfigurationTests",
            ["DaemonConfiguration", "GoFlags", "Net", "Telemetry", "Wire", "YAML"]),
        tests("MemberTests", member + ["Simulation"]),
        tests("ServerTests", member + ["Server", "Simulation", "DaemonConfiguration"]),
        tests(
            "SimulationTests", ["Simulation", "Raft", "Journal", "Store"],
            exclude: ["mutations.toml", "drill-mutations.toml"]),
    ])

subject(
    "Tools",
    [
        module(
            "Forwarding",
            ["DaemonConfiguration", "GoFlags", "Net", "Notation", "Telemetry", "Wire", logging]),
        module(
            "GRPCProxy",
            [
                "EtcdClient", "GoFlags", "Profiling", "HTTP", "Net", "TLS", "EtcdAPI", "Wire", "Telemetry",
                "Scheduling", "Notation", deque, logging, protobuf,
            ]),
        module(
            "OfflineCommands",
            [
                "Recovery", "Transfer", "DaemonConfiguration", "Store", "MVCC", "Backend", "Raft",
                "Archive", "Journal", "Net", "Telemetry", "Terminal", "Wire", arguments, logging,
            ]),
        module(
            "Inspection",
            [
                "Transfer", "Backend", "Bolt", "MVCC", "Store", "Journal", "Raft", "Terminal", "Wire",
                "EtcdAPI", "CPlatform", "Notation",
            ]),
        module(
            "LoadGeneration",
            [
                "EtcdClient", "Net", "HTTP", "TLS", "EtcdAPI", "Wire", "Raft", "MVCC", "Backend", "Telemetry",
                histogram, protobuf,
            ]),
        tests("ForwardingTests", ["Forwarding", "Net"]),
        tests("GRPCProxyTests", ["GRPCProxy", "EtcdClient", "EtcdAPI", "HTTP", "Net", "Wire", protobuf]),
        tests("OfflineCommandsTests", ["OfflineCommands", "Archive", "Terminal"]),
        tests("InspectionTests", ["Inspection", "Raft", "Wire"]),
        tests(
            "LoadGenerationTests",
            ["LoadGeneration", "EtcdClient", "HTTP", "Net", "EtcdAPI", "Raft", "Wire", protobuf]),
    ])

subject(
    "Programs",
    [
        program(
            "etcd", ["Server", "Forwarding", "GRPCProxy", "CAllocator", "CPlatform"],
            plugins: ["CommitPlugin"]),
        program("sim", ["Simulation", arguments]),
        program("etcdutl", ["OfflineCommands", "Terminal"]),
        program("etcd-dump-db", ["Inspection", "Terminal", arguments]),
        program("etcd-dump-snap", ["Inspection", "Terminal", arguments]),
        program("etcd-dump-logs", ["Inspection", "Terminal", arguments]),
        program(
            "etcdctl",
            [
                "EtcdClient", "OfflineCommands", "EtcdAPI", "GoFlags", "Net", "Telemetry", "Terminal", "Wire",
                "Doctor", "Undo", "Archive", "Notation", "CMalloc", "CPlatform", "Console",
                "KubernetesObjects", protobuf,
            ]),
        program(
            "benchmark",
            [
                "LoadGeneration", "EtcdClient", "EtcdAPI", "HTTP", "TLS", "Net", "MVCC", "Telemetry",
                "Terminal", "Wire", arguments, protobuf,
            ]),
        tests("EtcdctlTests", ["etcdctl", "Archive"]),
    ])

// Only `tools/benchmark micro` asks for this target, because it brings packages that nothing else needs.
if Context.environment["SWIFT_ETCD_MICRO"] != nil {
    // Without its traits: their packages are for other platforms, and count what `allocations` counts.
    package.dependencies.append(
        .package(url: "https://github.com/ordo-one/benchmark", from: "1.38.1", traits: []))
    package.targets.append(
        .executableTarget(
            name: "micro",
            dependencies: ["Workloads", .product(name: "Benchmark", package: "benchmark")],
            path: "Benchmarks/Micro", swiftSettings: common,
            plugins: [.plugin(name: "BenchmarkPlugin", package: "benchmark")]))
}
