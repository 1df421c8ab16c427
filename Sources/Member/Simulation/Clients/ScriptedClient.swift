/// A client whose calls depend on each other. It plans its own turns.
protocol ScriptedClient: AnyObject {
    func act()
    /// What it still waits for, although the run is over; nil if nothing.
    var unfinished: String? { get }
}

extension Cluster {
    func inviteScriptedClients(_ chance: inout Chance) {
        guard serving.hasScriptedClients else { return }
        let method = chance.pick([Contender.Kind.lock, .election])
        for number in 0..<Key.contenders {
            scriptedClients.append(Contender(number: number, method, in: self, chance: chance.fork()))
        }
        scriptedClients.append(DependentClient(in: self, chance: chance.fork()))
        for client in scriptedClients { queue.add(.scriptedClientActs(client), at: Moment(1_500_000)) }
    }
}
