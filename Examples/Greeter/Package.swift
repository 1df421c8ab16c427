// swift-tools-version: 6.2
import PackageDescription

let package = Package(
    name: "Greeter",
    dependencies: [
        .package(name: "swift-etcd", path: "../..", traits: ["ConfigProvider"]),
        .package(url: "https://github.com/apple/swift-configuration", from: "1.4.0"),
        .package(url: "https://github.com/hummingbird-project/hummingbird", from: "2.28.1"),
    ],
    targets: [
        .executableTarget(
            name: "Greeter",
            dependencies: [
                .product(name: "EtcdClient", package: "swift-etcd"),
                .product(name: "Configuration", package: "swift-configuration"),
                .product(name: "Hummingbird", package: "hummingbird"),
            ],
            path: ".", exclude: ["greeter.yaml"])
    ]
)
