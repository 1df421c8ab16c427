/// The result of a run.
package struct RunReport: Sendable {
    package let seed: UInt64
    /// The number of events that had a receiver: messages, ticks, ends of disk writes, applies, flushes,
    /// calls and answers.
    package let events: Int
    package let simulatedMicroseconds: UInt64
    /// Equal for equal runs.
    package let traceHash: UInt64
    /// The violation that was found; nil if there is none.
    package let violation: String?
    package let entries: Int
    package let elections: Int
    package let callsAnswered: Int
    package let callsUnknown: Int
    package let statesCompared: Int
    package let renewals: Int
    package let longPaths: Set<LongPath>

    init(
        seed: UInt64, events: Int, simulated: Moment, trace: UInt64, referee: Referee,
        longPaths: Set<LongPath>
    ) {
        self.longPaths = longPaths
        self.seed = seed
        self.events = events
        simulatedMicroseconds = simulated.microseconds
        traceHash = trace
        violation = referee.violation
        entries = referee.log.count
        elections = referee.elections
        callsAnswered = referee.calls.answered
        callsUnknown = referee.calls.unknown
        statesCompared = referee.statesCompared
        renewals = referee.leases.renewals
    }
}
