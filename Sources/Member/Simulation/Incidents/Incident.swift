/// What an operator does to the files of a cluster, or has to recover from.
enum Incident: CaseIterable {
    /// All directories are copied file by file while the cluster writes, and put back later.
    case rollBackAllToRunningCopies
    /// The same with copies that were made while all members were down.
    case rollBackAll
    case rollBackOne
    /// Members return before the disks of their logs are mounted.
    case hideLogDisks
    /// One member lags, and the others crash with a zeroed sector in a part of the log that was applied.
    case zeroAppliedSectors
    /// A majority loses its logs for good.
    case loseLogs
    /// One member gets some files of another member, or of an earlier cluster with the same ids.
    case bringForeignFiles
    /// The directories are lost, and the members found an empty cluster. One may have kept its database.
    case foundAnew
    /// All members are killed, and one is started with --force-new-cluster.
    case force
    /// The cluster is restored from its archive.
    case restore
    /// The clock of one member is two hours ahead for a second.
    case clockAhead
    /// The clock of one member is five seconds slow.
    case clockSlow
    /// Under --initial-cluster-state=auto, a minority loses its volumes, again and again.
    case loseVolumes
    /// A majority loses them, and starts before the others.
    case loseMostVolumes
    /// All lose them. While they found a cluster, members crash and a minority loses them again.
    case loseAllVolumes
    /// A machine is taken for lost and its member is started on another, while the old process still runs.
    case leaveProcessRunning
    /// The list names new machines in place of all the old ones.
    case swapList
    /// A member that lags restarts with a --force-new-cluster that was left in its settings.
    case forgetForceFlag
    /// All members but one are restored, and that one is started with its old data.
    case restoreMost
    /// Each member is restored from another backup.
    case restoreDifferently
    /// The disk of a member that was replaced turns up, and takes the place of the new one.
    case bringOldDiskBack
    /// A member loses its volume or its WAL while the address of a peer leads to a second cluster.
    case neighbourResponds

    static let mistakes: [Incident] = [
        .leaveProcessRunning, .swapList, .forgetForceFlag, .restoreMost, .restoreDifferently,
        .bringOldDiskBack, .neighbourResponds,
    ]
    static let ofVolumes: [Incident] = [.loseVolumes, .loseMostVolumes, .loseAllVolumes]

    /// Whether it can leave files that are sound, and show no trace of the writes that they lack.
    var mayGoUnnoticed: Bool {
        [.rollBackAllToRunningCopies, .rollBackAll, .bringForeignFiles, .foundAnew, .loseAllVolumes]
            .contains(self)
    }

    /// Whether it can happen to a member that is alone.
    var suitsOneMember: Bool { ![.rollBackOne, .loseLogs, .clockSlow].contains(self) }
}

extension Scenario {
    /// A run whose only faults are some incidents, one after the other. Its members archive.
    mutating func drawIncidents(_ chance: inout Chance) {
        voters = chance.pick([1, 1, 1, 3, 3, 3, 3, 3, 3, 5])
        let suitable = Incident.allCases.filter { voters > 1 || $0.suitsOneMember }
            .filter { !(Incident.ofVolumes + Incident.mistakes).contains($0) }
        incidents = (0..<3).map { _ in chance.pick(suitable) }
        // Files are most foreign when there has been another history.
        if incidents[2] == .bringForeignFiles { incidents[1] = chance.pick([.foundAnew, .restore]) }
        if seed % 16 == 15 {
            voters = max(voters, 3)
            incidents = Incident.ofVolumes.shuffled(using: &chance)
        } else if seed % 16 == 7 {
            voters = max(voters, 3)
            incidents = Array(Incident.mistakes.shuffled(using: &chance).prefix(4))
        }
        membersMax = voters * (incidents.count + 1)
        (changeInterval, hangsLeader, calmTime) = (0, false, 5_000_000)
        (clients, keys, thinkTime) = (2, 40, chance.pick([40_000, 150_000, 150_000]))
        walsMax = chance.pick([2, 1_000])
        archiveSizeMax = chance.pick([nil, nil, 1])
    }
}
