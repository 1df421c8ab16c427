import EtcdClient
import Glibc
import Synchronization

/// Uses all recipes at once until it is killed, and prints what it holds and sees.
struct Contender {
    let client: Client
    let name: String
    private let timeToLive = Duration.seconds(4)

    func run() async throws {
        try await client.withRegistration(of: "service", at: name, timeToLive: timeToLive) {
            try await withThrowingDiscardingTaskGroup { group in
                for job in [lock, lead, work, count, follow, discover] { group.addTask { try await job() } }
            }
        }
    }

    private func lock() async throws {
        while true {
            do {
                try await client.withLock("lock", timeToLive: timeToLive) { _ in await hold("lock") }
            } catch let error as EtcdError where error.isTransient || error.code == .aborted {}
        }
    }

    private func lead() async throws {
        while true {
            do {
                try await client.whileLeading("election", as: Bytes(name), timeToLive: timeToLive) { _ in
                    await hold("election")
                }
            } catch let error as EtcdError where error.isTransient {}
        }
    }

    private func work() async throws {
        try await client.workQueue("jobs").work(timeToLive: timeToLive) { item in
            await hold(item.value.text)
            try await client.transaction(if: [item.isHeld], then: [.put("done/\(item.value)", "")])
        }
    }

    private func count() async throws {
        while true {
            do {
                print("counting", name)
                print(
                    "counted", name, try await client.update("count") { "\((Int($0?.text ?? "") ?? 0) + 1)" })
            } catch let error as EtcdError where error.isTransient {}
            await client.rest(.milliseconds(200))
        }
    }

    private func follow() async throws {
        for try await state in client.view(.prefix("config/")) {
            print("view", name, state.keyValues.map { "\($0)=\($1.value)" }.sorted().joined(separator: " "))
        }
    }

    private func discover() async throws {
        for try await addresses in client.addresses(of: "service") {
            print("addresses", name, addresses.joined(separator: " "))
        }
    }

    /// Lasts a moment, and for as long as the file `hold` exists. Prints `end` as soon as it is cancelled.
    private func hold(_ thing: String) async {
        let hasEnded = Atomic(false)
        @Sendable func end() {
            if !hasEnded.exchange(true, ordering: .relaxed) { print("end", name, thing) }
        }
        print("begin", name, thing)
        await withTaskCancellationHandler {
            repeat {
                await client.rest(.milliseconds(100))
            } while access("hold", F_OK) == 0 && !Task.isCancelled
        } onCancel: {
            end()
        }
        end()
    }
}
