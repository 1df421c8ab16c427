import EtcdClient

extension [String] {
    /// Asks each endpoint by itself, all at a time; the answers are in their order.
    package func askEach<Answer: Sendable>(
        _ configuration: Configuration, _ ask: @escaping @Sendable (Client) async throws(EtcdError) -> Answer
    ) async -> [(endpoint: String, result: Result<Answer, EtcdError>)] {
        await withTaskGroup(of: (Int, Result<Answer, EtcdError>).self) { group in
            for (place, endpoint) in enumerated() {
                group.addTask {
                    do throws(EtcdError) {
                        return (place, .success(try await ask(try Client(configuration.at([endpoint])))))
                    } catch {
                        return (place, .failure(error))
                    }
                }
            }
            var results: [Int: Result<Answer, EtcdError>] = [:]
            for await (place, result) in group { results[place] = result }
            return indices.compactMap { place in results[place].map { (endpoint: self[place], result: $0) } }
        }
    }
}
