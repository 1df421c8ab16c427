import EtcdClient
import Glibc
import Logging

/// The code of docs/client-library.md. A test compares the two.
struct Page {
    let endpoints: [String]
    let client: Client

    func run(_ heading: String) async throws {
        switch heading {
        case "Connect": try await connect()
        case "Errors": try await errors()
        case "Configuration": try await configuration()
        case "Registration": try await registration()
        case "Discovery": try await discovery()
        case "Locks": try await locks()
        case "A leader": try await leader()
        case "Queues": try await queues()
        case "Counters": try await counters()
        default:
            try await client.put("greeting", "hello")
            print(try await client.get("greeting").first?.value ?? "nothing")
        }
    }

    private func connect() async throws {
        var configuration = Configuration(endpoints: endpoints)
        configuration.tls = .init(authorities: "ca.crt", certificate: "client.crt", key: "client.key")
        configuration.credentials = .init(name: "app", password: "secret")
        configuration.timeout = .seconds(10)
        let client = try Client(configuration, logger: Logger(label: "etcd"))
        try await client.put("app/started", "yes")
    }

    private func errors() async throws {
        do {
            try await client.put("orders/17", "paid")
        } catch {
            guard error.isTransient else { throw error }
            print("it may or may not be written:", error.connectionFailure ?? error.message)
        }
    }

    private func configuration() async throws {
        for try await state in client.view(.prefix("config/")) {
            print("log level:", state["config/log-level"] ?? "info")
        }
    }

    private func registration() async throws {
        try await client.withRegistration(of: "services/web", at: "10.0.0.21:8080") {
            try await serve()
        }
    }

    private func discovery() async throws {
        for try await addresses in client.addresses(of: "services/web") {
            print("web servers:", addresses)
        }
    }

    private func locks() async throws {
        try await client.withLock("locks/report", timeToLive: .seconds(10)) { lock in
            let report = try await makeReport()
            let write = try await client.transaction(if: [lock.isHeld], then: [.put("report", report)])
            print(write.succeeded ? "written" : "the lock was lost")
        }
        if let lock = try await client.tryLock("locks/cleaning") {
            try await lock.run { _ in print("cleaning") }
        }
    }

    private func leader() async throws {
        try await client.whileLeading("scheduler", as: "10.0.0.21", timeToLive: .seconds(10)) { leader in
            while true {
                let report = try await makeReport()
                try await client.transaction(if: [leader.isHeld], then: [.put("report", report)])
                try await Task.sleep(for: .seconds(60))
            }
        }
    }

    private func queues() async throws {
        let queue = client.workQueue("mail")
        try await queue.add("welcome")
        try await queue.add("invoice")
        try await queue.work { item in
            print("sending", item.value)
        }
    }

    private func counters() async throws {
        let visits = try await client.update("visits") { old in
            "\((Int(old?.text ?? "0") ?? 0) + 1)"
        }
        print("visit number", visits)
    }

    /// Lasts for as long as the file `hold` exists.
    private func serve() async throws {
        while access("hold", F_OK) == 0 { try await Task.sleep(for: .milliseconds(20)) }
    }

    private func makeReport() async throws -> Bytes {
        print("reporting")
        try await serve()
        return "all is well"
    }
}
