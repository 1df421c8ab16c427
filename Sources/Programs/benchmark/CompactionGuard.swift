import ArgumentParser
import EtcdAPI
import FoundationEssentials
import LoadGeneration
import Terminal

/// The flag of every command that compacts. A compaction takes the history of all keys of a store.
struct CompactionGuard: ParsableArguments {
    private static let pageSize: Int64 = 10_000

    @Flag(name: .customLong("compact-other-keys"), help: "Compacts even a store that has keys of others.")
    var isWaived = false

    /// Throws if the store has a key that no load with these `keys` has written.
    func check(_ bench: Bench, own keys: KeySpace? = nil) throws {
        if isWaived { return }
        var request = RangeRequest()
        (request.key, request.rangeEnd, request.keysOnly, request.limit) = (Data([0]), Data([0]), true, 1)
        while true {
            let page: RangeResponse = try bench.ask(.range, request)
            if let other = page.kvs.first(where: { keys?.mayHave(Array($0.key)) != true }) {
                let name = String(decoding: other.key, as: UTF8.self).debugDescription
                throw Failure(
                    "the store has keys of others, such as \(name), and this load would compact their "
                        + "history. Give it an empty store, or allow that with --compact-other-keys")
            }
            guard page.more, let last = page.kvs.last else { return }
            (request.key, request.limit) = (last.key + [0], Self.pageSize)
        }
    }
}
