// A web service whose behaviour follows its settings in etcd (docs/swift-configuration.md).
import Configuration
import EtcdClient
import Hummingbird
import Logging

let environment = ConfigReader(provider: EnvironmentVariablesProvider())
let endpoints = environment.stringArray(forKey: "etcd.endpoints", default: ["127.0.0.1:2379"])
let client = try Client(Configuration(endpoints: endpoints), logger: Logger(label: "etcd"))

let etcd = try await EtcdProvider(client, prefix: "/greeter/")
let config = ConfigReader(providers: [EnvironmentVariablesProvider(), etcd])

let router = Router()
router.get("hello") { [config] _, _ in
    let settings = config.snapshot()
    let word = settings.string(forKey: "greeting.word", default: "Hello")
    let name = settings.string(forKey: "greeting.name", default: "world")
    let text = "\(word), \(name)!\n"
    return settings.bool(forKey: "greeting.loud", default: false) ? text.uppercased() : text
}

let port = config.int(forKey: "http.port", default: 8080)
let application = Application(
    router: router, configuration: .init(address: .hostname("127.0.0.1", port: port)), services: [etcd])
try await application.runService()
