// A small service: it registers its address, follows its configuration, and works off a queue.
//
//     worker ENDPOINTS ADDRESS [NAME…]
//
// It adds the names to the queue. Whichever worker gets one writes a greeting to greetings/NAME, with the
// word in config/greeting.
import EtcdClient

actor Greeter {
    private var word: Bytes = "hello"

    func configure(_ state: LiveView.State) { word = state["config/greeting"] ?? "hello" }
    func greet(_ name: Bytes) -> Bytes { "\(word), \(name)" }
}

func serve(_ queue: WorkQueue, _ client: Client) async throws {
    let greeter = Greeter()
    let configuration = client.view(.prefix("config/"))
    // No item is worked on before the configuration is known.
    for try await state in configuration.prefix(1) { await greeter.configure(state) }
    try await withThrowingDiscardingTaskGroup { group in
        group.addTask {
            for try await state in configuration { await greeter.configure(state) }
        }
        group.addTask {
            try await queue.work { item in
                let greeting = await greeter.greet(item.value)
                try await client.transaction(
                    if: [item.isHeld], then: [.put("greetings/\(item.value)", greeting)])
            }
        }
    }
}

var arguments = CommandLine.arguments.dropFirst()
let client = try Client(arguments.popFirst() ?? "127.0.0.1:2379")
let address = arguments.popFirst() ?? "127.0.0.1:8080"

let queue = client.workQueue("names")
for name in arguments { try await queue.add(Bytes(name)) }
try await client.withRegistration(of: "services/greeter", at: address) { try await serve(queue, client) }
