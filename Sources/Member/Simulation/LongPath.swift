/// What a member does only for large data or careless clients. A run notes which of these it has seen, so
/// that a threshold which no run reaches any more is noticed.
package enum LongPath: CaseIterable, Sendable {
    case entriesAreReadFromTheWAL
    case entriesAreAppliedAheadOfTheWAL
    case powerFailsAheadOfTheWAL
    case callIsSentOn
    case snapshotIsSentWithItsParts
    case writesAreSlowed
    case entriesWaitForBacklog
    case snapshotIsLeftOut
    case snapshotIsTakenEarly
    case volumeIsFull
    case archiveIsBehind
    case membersAreCompared
    case clocksJump
    case budgetIsUsedUp
    case answerWaitsForMemory
    case shortAnswerWaitsForMemory
    case eventPassesFullBudget
    case requestWaitsForMemory
    case entryWaitsForTheLog
    case taskOutlastsItsPass
    case requestIsCheckedElsewhere
    case connectionIsNotRead
    case callIsRefused
    case writeIsAnsweredByTheReader
    case rangeComesInChunks
    case readWaitsForTheDisk
    case diskReadIsCancelled
    case databaseIsDefragmented
    case compressedDatabaseIsOpened
    case answerIsSpooled
    case pinLapses
    case answerIsCutOff
    case revisionIsSentInParts
    case revisionIsSentInFragments
    case eventIsSentInSlices
    case watcherIsCompacted
    case lockIsWon
    case lockIsRepeated
    case lockPassesItsDeadline
    case unlockIsRepeated
    case userIsAllowed
    case permissionIsDenied
    case tokenIsRefused
    case accountsChangeUnderWrite
}
