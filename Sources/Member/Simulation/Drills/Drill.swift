import Journal
import Net
import Raft
import Recovery
import Replication
import RunningMember
import Services
import Store
import Supervision
import Transfer

/// Takes the steps of a `DrillPlan`, with writes between them. At the end it starts every machine, restarts
/// each, and follows the advice of those that wait or exit until all three serve.
///
/// Several histories exist side by side here, so the referee's one log is not kept. `Drill+Checks` judges.
final class Drill {
    /// What the drill knows of a data directory.
    struct Contents {
        /// Counts the forced starts and restores up to that of its history. Nil for an empty directory.
        var history: Int?
        /// The keys that it had when its member last served.
        var keys: Set<Int> = []
    }

    let cluster: Cluster
    let mode: DrillPlan.Mode
    /// By the place of the member.
    var contents = Array(repeating: Contents(history: 0), count: 3)
    /// The newest history, and its voters as its leader last had them.
    var newest: (history: Int, voters: [MemberID])
    var nextKey = 0
    var survivors = Survivors()
    /// In the order in which steps name them.
    private(set) var machines: [Member]
    /// The disk that was last taken out of each machine, by its place.
    private var shelf: [Int: (files: DirectoryCopy, id: MemberID, contents: Contents)] = [:]
    private var backupKeys: Set<Int> = []

    init(_ mode: DrillPlan.Mode, _ scenario: Scenario = .drill, trace: Trace) throws {
        (self.mode, cluster) = (mode, try Cluster(scenario, trace: trace))
        (machines, newest) = (cluster.members, (0, cluster.members.map(\.id)))
        for member in machines { (member.isAutomatic, member.wasDamaged) = (mode != .new, true) }
        list(machines)
        machines.forEach(start)
        settle()
        machines = leaders + machines.filter { $0.running?.leads != true }
        try saveBackup()
        passElectionOn()
        settle()
    }

    var possibleSteps: [DrillPlan.Step] {
        var steps: [DrillPlan.Step] = [.restore(except: nil)]
        for (number, member) in machines.enumerated() {
            let hasData = contents[member.place].history != nil
            steps.append(.restore(except: number))
            if hasData { steps += [.wipe(number), .force(number)] }
            if member.isUp {
                steps.append(.stop(number))
            } else if hasData || mode != .new {
                steps.append(.start(number))
            }
            if member.isServing { steps.append(.revert(number)) }
            if member.running?.leads == true { steps.append(.crash(number)) }
            if shelf[member.place] != nil { steps.append(.bringOldDiskBack(number)) }
            guard let leader = leaders.first?.running else { continue }
            if record(at: member) == nil {
                steps.append(.add(number))
            } else if leader.membership.members.count > 1 {
                steps.append(.remove(number))
            }
        }
        return steps
    }

    func take(_ step: DrillPlan.Step) throws {
        cluster.note("operator: \(step)")
        switch step {
        case .stop(let number): stop(machines[number])
        case .crash(let number): kill(machines[number])
        case .start(let number): start(machines[number])
        case .wipe(let number) where mode != .new:
            try wipe(machines[number])
            start(machines[number])
        case .wipe(let number), .add(let number):
            try wipe(machines[number])
            if mode == .new { checkThatNoEmptyStartPasses(machines[number]) }
            add(machines[number])
        case .bringOldDiskBack(let number): try bringOldDiskBack(to: machines[number])
        case .force(let number): force(machines[number])
        case .restore(let leftOut):
            try restore(machines.indices.filter { $0 != leftOut }.map { machines[$0] })
        case .revert(let number): try revert(machines[number])
        case .remove(let number): remove(machines[number])
        }
        settle()
    }

    func end() throws {
        defer { machines.forEach(kill) }
        cluster.note("operator: starts all, and restarts each")
        for member in machines where !member.isUp { start(member) }
        settle()
        for member in machines where member.isServing {
            kill(member)
            start(member)
            wait(seconds: 8) { member.isServing }
        }
        settle()
        machines.forEach(checkThatItSaysWhy)
        try followAdvice()
        checkThatAllServe()
    }

    /// Without --initial-cluster-state=auto, an empty machine has to be added first.
    func start(_ member: Member) {
        if contents[member.place].history != nil || mode != .new { member.launch() }
    }

    func kill(_ member: Member) {
        member.isHeld = true
        member.die(.killed)
    }

    func stop(_ member: Member) {
        member.isHeld = true
        member.running?.status.stop = .requested
        cluster.referee.expect(
            wait(seconds: 10) { member.running == nil }, "member \(member.place) does not stop")
        kill(member)
    }

    func wipe(_ member: Member) throws {
        kill(member)
        if contents[member.place].history != nil {
            shelf[member.place] = (try DirectoryCopy(of: member), member.id, contents[member.place])
        }
        try member.replaceFiles(by: DirectoryCopy())
        (contents[member.place], member.lastHistory) = (Contents(), nil)
    }

    private func bringOldDiskBack(to member: Member) throws {
        guard let old = shelf.removeValue(forKey: member.place) else { return }
        try wipe(member)
        try member.replaceFiles(by: old.files)
        (member.id, contents[member.place]) = (old.id, old.contents)
        start(member)
    }

    func force(_ member: Member) {
        machines.forEach(kill)
        forgetSurvivorsUnlessOutvoted(member)
        member.addForceFlag()
        member.launch()
        wait(seconds: 10) { member.isServing }
        member.isForced = false
        newest = (newest.history + 1, [member.id])
        contents[member.place].history = newest.history
    }

    /// One of at most two voters has every write of its own history, and cannot know of another one.
    private func forgetSurvivorsUnlessOutvoted(_ member: Member) {
        let voters = (try? member.recovery.survey().configuration()?.voters) ?? []
        let own = contents[member.place]
        let lacksKeys = contents.contains { !$0.keys.isSubset(of: own.keys) }
        guard voters.count <= 2, voters.contains(member.id), own.history != newest.history || lacksKeys
        else { return }
        survivors = Survivors()
    }

    /// Both conversions need real files.
    private func revert(_ member: Member) throws {
        stop(member)
        defer { start(member) }
        let scratch = try ScratchDirectory()
        try DirectoryCopy(of: member).store(in: scratch)
        let directory = DataDirectory(root: scratch.path, wal: "")
        var reversion = Reversion(of: directory, to: .newest, logger: Member.logger)
        reversion.logOptions = member.recovery.logOptions
        do {
            _ = try reversion.run { _, _ in }
        } catch {
            return cluster.note("operator: member \(member.place) is not reverted: \(error)")
        }
        var takeover = DirectoryRecovery(existing: directory, logger: Member.logger)
        (takeover.logOptions, takeover.databaseOptions) = (
            member.recovery.logOptions, member.recovery.databaseOptions
        )
        _ = try takeover.run()
        try member.replaceFiles(by: DirectoryCopy(in: scratch))
    }

    private var backupPath: String { cluster.directory.path + "/backup" }

    private func saveBackup() throws {
        let member = machines[0]
        if let running = member.running { member.flush(running) }
        try SystemDisk().store(DirectoryCopy(of: member).files[DirectoryCopy.database] ?? [], at: backupPath)
        backupKeys = contents[member.place].keys
    }

    /// The ids are those of the bootstrap, because the settings are.
    func restore(_ restored: [Member]) throws {
        machines.forEach(kill)
        let records = cluster.members.map {
            ClusterMember(id: Member.id(of: $0.place), peerURLs: [$0.url], name: $0.name)
        }
        newest = (newest.history + 1, records.map(\.id))
        for member in restored {
            try wipe(member)
            member.id = records[member.place].id
            let scratch = try ScratchDirectory()
            var plan = RestorePlan(
                source: backupPath, dataDirectory: scratch.path, members: records, localID: member.id)
            (plan.skipsHashCheck, plan.logOptions) = (true, member.recovery.logOptions)
            plan.nonce = cluster.chance.next() | 1 << 63
            _ = try Restore(plan).run()
            try member.replaceFiles(by: DirectoryCopy(in: scratch))
            contents[member.place] = Contents(history: newest.history, keys: backupKeys)
        }
        list(machines)
        restored.forEach(start)
    }

    private func list(_ members: [Member]) {
        let lines = members.sorted { $0.place < $1.place }.map(\.line)
        cluster.drillList = MemberList(
            peers: lines, checksum: mode == .membersFile ? lines.map(\.name).joined() : nil)
    }

    func isListed(_ member: Member) -> Bool { cluster.drillList?.peers.contains(member.line) == true }

    /// The member that the leader has at the URL of this machine.
    func record(at machine: Member) -> ClusterMember? {
        leaders.first?.running?.membership.members.first { $0.peerURLs == [machine.url] }
    }

    private func remove(_ member: Member) {
        if mode == .membersFile { return list(machines.filter { isListed($0) && $0 !== member }) }
        if let old = record(at: member) { change(.remove(old.id)) }
    }

    /// The machine must be empty, or wait to be added. Without a leader it stays down.
    func add(_ member: Member) {
        if mode == .membersFile {
            list(machines.filter { isListed($0) || $0 === member })
            return member.launch()
        }
        guard wait(seconds: 8, until: { !leaders.isEmpty }) else { return }
        remove(member)
        let id = MemberID(member.drawTicket())
        guard change(.add(ClusterMember(id: id, peerURLs: [member.url], isLearner: true, becomesVoter: true)))
        else { return }
        (member.id, member.isFounder) = (id, false)
        member.launch()
    }

    /// Returns whether the leader has applied the change.
    @discardableResult func change(_ change: MembershipChange) -> Bool {
        // A new leader takes no change before it has applied its first entry.
        wait(seconds: 1) { false }
        guard let leader = leaders.first, let running = leader.running,
            running.membership.refusal(of: change) == nil, leader.allows(change, running)
        else { return false }
        _ = leader.propose(change, running)
        return wait(seconds: 3) { running.membership.refusal(of: change) != nil }
    }
}

extension Member {
    var isUp: Bool { running != nil || waiting != nil }

    func follows(_ leader: Member) -> Bool {
        isServing && running?.status.standing.leader == leader.id && !refuses(leader)
    }

    /// Whether the change passes --strict-reconfig-check at this leader, once its connections are old enough.
    func allows(_ change: MembershipChange, _ running: Running) -> Bool {
        var state = MemberState(running.store, running.status)
        running.supervision.complete(&state)
        let active = state.connected.map { ($0, MonotonicTime(nanoseconds: 0)) }
        let check = MembershipGuard(
            members: running.membership.members, local: id,
            rules: MembershipRules(isStrict: true, learnersMax: .max),
            active: Dictionary(uniqueKeysWithValues: active), now: now)
        return check.judge(change) == .propose(change)
    }

    /// Starts the process, whatever has ended it.
    func launch() {
        (isHeld, isRetired, refusal, lastAdvice) = (false, false, nil, nil)
        plan(.start(member: place), in: 10_000)
    }
}
