// Uses the public calls of EtcdClient for the acceptance tests.
//
//     swift-client ENDPOINTS page HEADING    runs the code under that heading of docs/client-library.md
//     swift-client ENDPOINTS contend NAME    see `Contender`
//     swift-client ENDPOINTS add ITEM…       adds to the queue of the contenders
//     swift-client ENDPOINTS put COUNT       writes so often, from 20 tasks
//     swift-client ENDPOINTS use NAME NUMBER see `Uses`
import EtcdClient
import Glibc

let arguments = CommandLine.arguments
let client = try Client(arguments[1])
do {
    switch arguments[2] {
    case "page":
        let endpoints = arguments[1].split(separator: ",").map(String.init)
        try await Page(endpoints: endpoints, client: client).run(arguments[3])
    case "contend": try await Contender(client: client, name: arguments[3]).run()
    case "put":
        let share = (Int(arguments[3]) ?? 0) / 20
        try await withThrowingDiscardingTaskGroup { group in
            for _ in 0..<20 { group.addTask { for _ in 0..<share { try await client.put("key", "value") } } }
        }
    case "use":
        try await Uses(endpoint: arguments[1], client: client).run(arguments[3], Int(arguments[4]) ?? 0)
    default: for item in arguments[3...] { try await client.workQueue("jobs").add(Bytes(item)) }
    }
} catch {
    print("failed:", error)
    exit(1)
}
