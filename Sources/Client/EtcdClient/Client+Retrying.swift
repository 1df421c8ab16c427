import Logging
import Net

extension Client {
    /// Repeats `attempt` after each transient error, so it must be safe to do twice. No attempt begins after
    /// `time`; without one, only a cancellation ends them.
    func retrying<Value: Sendable>(
        within time: Duration? = nil, _ attempt: () async throws(EtcdError) -> Value
    ) async throws(EtcdError) -> Value {
        let deadline = time.map { MonotonicTime.now() + $0 }
        var pause = Transport.pauseMin
        var mayHaveWritten = false
        while true {
            do throws(EtcdError) { return try await attempt() } catch {
                mayHaveWritten = mayHaveWritten || error.isOutcomeUnknown
                let error = mayHaveWritten ? error.withUnknownOutcome : error
                guard error.isTransient else { throw error }
                logger?.debug("trying again after an error of etcd", metadata: ["error": "\(error)"])
                await transport.rest(pause, until: deadline)
                if let deadline, .now() >= deadline { throw error }
                pause = min(pause * 2, Transport.pauseMax)
            }
        }
    }

    /// Reads keys, and tries again after a transient error as `retrying` does.
    func read(_ range: KeyRange, within time: Duration?) async throws(EtcdError) -> GetResponse {
        try await retrying(within: time) { () async throws(EtcdError) in try await get(range) }
    }

    /// Returns after a pause if work under a lease may begin anew after `error`, and throws it otherwise.
    func recover(from error: EtcdError) async throws(EtcdError) {
        if error.isOutOfSpace {
            logger?.warning("etcd has no space left, so the work waits until the alarm is disarmed")
            return await rest(Transport.pauseMax)
        }
        guard error.isTransient || error == .sessionExpired || error == .notLeader else { throw error }
        await rest(Transport.pauseMax / 4)
    }
}
