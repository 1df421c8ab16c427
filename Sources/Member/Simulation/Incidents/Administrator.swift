import Raft

/// The operator who handles files. It goes through the incidents of a run, and after each one does what the
/// members advise until the cluster is back.
///
/// Its work is a list of steps. A step may plan further ones, which come before those planned earlier.
final class Administrator {
    private typealias Step = (delay: UInt64, work: () throws -> Void)

    unowned let cluster: Cluster
    var chance: Chance
    /// A directory of each member from before each incident.
    var shelf: [DirectoryCopy] = []
    /// Nil during an incident that takes the cluster back in a way which no member can notice.
    private var cache: SurvivingCache? = SurvivingCache()
    private var agenda: [Step] = []
    private var planned: [Step] = []

    init(_ cluster: Cluster, chance: Chance) {
        self.cluster = cluster
        self.chance = chance
    }

    var referee: Referee { cluster.referee }
    /// The members that are in service.
    var members: [Member] { cluster.members.filter { !$0.isRetired && !$0.isReplaced } }
    var leader: Member? { members.last { $0.running?.leads == true } }

    func begin() {
        recover(.byItself)
        for incident in cluster.scenario.incidents {
            letClientsWork()
            then { [self] in
                cluster.note("incident: \(incident)")
                shelf += try members.map(DirectoryCopy.init(of:))
                cache = incident.mayGoUnnoticed ? nil : cache ?? SurvivingCache()
                plan(incident)
            }
            checkArchive()
        }
        then { [self] in cluster.planCalm(at: cluster.now) }
        scheduleNext()
    }

    /// Does the step that is due.
    func act() {
        resumeCache()
        do { try agenda.removeFirst().work() } catch { referee.fail("the operator fails: \(error)") }
        scheduleNext()
    }

    private func resumeCache() {
        guard let leader, !leader.isSuspect, let running = leader.running,
            running.published.rawValue == referee.log.count, let wrong = cache?.resume(at: running.reader)
        else { return }
        referee.fail(wrong)
    }

    /// Drops the steps that are left, which keep this object alive.
    func end() { agenda = [] }

    private func scheduleNext() {
        (agenda, planned) = (planned + agenda, [])
        if let next = agenda.first { cluster.queue.add(.administratorActs, at: cluster.now + next.delay) }
    }

    func then(after delay: UInt64 = 0, _ work: @escaping () throws -> Void) { planned.append((delay, work)) }

    /// Looks once in each tick whether the condition holds, and gives up after so many ticks.
    func wait(ticks: Int = 300, until holds: @escaping () -> Bool, otherwise: @escaping () throws -> Void) {
        then(after: cluster.scenario.tick) { [self] in
            if holds() { return }
            if ticks > 0 {
                wait(ticks: ticks - 1, until: holds, otherwise: otherwise)
            } else {
                try otherwise()
            }
        }
    }

    func letClientsWork() { then(after: chance.between(300_000, 1_500_000)) {} }

    /// Takes members down at once, and waits until nothing of theirs is in the network any more.
    func stop(_ members: [Member], by deaths: [Member.Death] = [.stopped, .killed, .powerless]) {
        then { [self] in
            for member in members {
                member.isHeld = true
                member.die(chance.pick(deaths))
            }
        }
        then(after: 3_000_000) {}
    }

    /// Starts members in any order. Now and then the power fails during a start, and it is tried again.
    func start(_ members: [Member]) {
        for member in members.shuffled(using: &chance) {
            then(after: chance.skewed(0, 500_000)) { [self] in
                (member.isHeld, member.refusal) = (false, nil)
                if chance.happens(200) { member.disk.arm(.crash(step: member.disk.steps + chance.below(40))) }
                cluster.queue.add(.start(member: member.place), at: cluster.now)
            }
        }
    }

    /// Keeps clients from members whose files were touched, until the cluster is back.
    func suspect(_ members: [Member]) {
        for member in members {
            member.wasDamaged = true
            referee.suspects.insert(member.id)
            cluster.connectionsBreak(to: member)
        }
    }

    /// Restores some moments of the next seconds, in which all members are whole.
    func checkArchive() {
        then(after: ArchiveChecker.slack) { [self] in
            let (time, revision) = (cluster.now, referee.model.revision)
            then(after: 2 * ArchiveChecker.slack) { [self] in
                try ArchiveChecker(cluster: cluster).check(time: time, revision: revision)
            }
        }
    }
}
