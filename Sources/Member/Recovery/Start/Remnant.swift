import Journal
import Raft

/// What is left to a member that has lost data, and that the others do not heal. It may be the last copy, so
/// the member goes on with it only where nothing better exists. Any other start has to be forced.
enum Remnant: CaseIterable {
    /// No file tells whose the directory is.
    case unidentified
    /// The WAL may be on a disk that is not mounted.
    case withoutLog
    /// It was healing already, and so knows the voters only as of an old state.
    case halfHealed
    /// Neither a database nor a snapshot has the state that the WAL continues.
    case withoutState
    /// It is a learner, or no file names the voters. Others have the data.
    case ofNonVoter
    /// Among three voters or more, it could elect one that lacks committed entries.
    case ofOneAmongMany
    /// The files prove that they have every entry.
    case complete
    /// Nothing shows that the WAL was only cut, so sound files may lie elsewhere.
    case unexplained
    /// A sole voter would drop the sound entries behind a hole in its WAL.
    case withHole
    /// The damaged database may have entries that no other file has.
    case behindDamagedDatabase
    /// A sole voter has lost the end of its WAL, and has nothing better.
    case cutAtSoleVoter
    /// The other of two voters has every committed entry, and wins the election.
    case cutBesideOtherVoter

    /// Whether the member starts with it.
    var suffices: Bool {
        switch self {
        case .complete, .cutAtSoleVoter, .cutBesideOtherVoter: true
        case .unidentified, .withoutLog, .halfHealed, .withoutState, .ofNonVoter, .ofOneAmongMany,
            .unexplained, .withHole, .behindDamagedDatabase:
            false
        }
    }

    /// The survey has to have a loss.
    static func of(_ survey: DirectorySurvey, hasEveryEntry: Bool) -> Remnant {
        guard let identity = survey.identity else { return .unidentified }
        guard let salvage = survey.salvage, survey.hasLog else { return .withoutLog }
        if let mark = survey.mark, !mark.hasLostEntries { return .halfHealed }
        guard survey.hasState else { return .withoutState }
        let voters = survey.configuration()?.voters ?? []
        guard voters.contains(identity.memberID) else { return .ofNonVoter }
        guard voters.count <= 2 else { return .ofOneAmongMany }
        if hasEveryEntry { return .complete }
        // A mark that is left here is of an earlier start, which has found the cut and was interrupted.
        guard salvage.isCut || survey.mark != nil else { return .unexplained }
        if survey.needsSalvage { return .behindDamagedDatabase }
        if voters.count == 2 { return .cutBesideOtherVoter }
        return salvage.last.index > salvage.kept.index ? .withHole : .cutAtSoleVoter
    }
}
