// A web service that reads a key, and asks itself for it. Its arguments: etcd's endpoint, and its own port.
import AsyncHTTPClient
import EtcdClient
import Foundation
import Hummingbird
import Logging
import Tracing

let (endpoint, port) = (CommandLine.arguments[1], Int(CommandLine.arguments[2]) ?? 0)
let etcd = try Client(Configuration(endpoints: [endpoint]), logger: Logger(label: "etcd"))
let operations: [EtcdOperation] = [.put("greeting", "hello")]
try await etcd.transaction(then: operations)

let router = Router()
router.get(":key") { [etcd] _, context in
    let key = try context.parameters.require("key")
    return try await withSpan("get") { _ in try await etcd.get(key).first?.value.text ?? "" }
}
let application = Application(
    router: router, configuration: .init(address: .hostname("127.0.0.1", port: port)),
    onServerRunning: { [port] _ in
        // Hummingbird accepts connections only when this has returned.
        Task {
            let response = try? await HTTPClient.shared.get(url: "http://127.0.0.1:\(port)/greeting").get()
            print(response?.body.map { String(buffer: $0) } ?? "no response")
            exit(0)
        }
    })
try await application.run()
