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

    func inviteUsers() {
        guard serving.hasUsers else { return }
        var chance = Chance(seed: scenario.seed ^ 0x7676_7676_7676_7676)
        for (number, name) in ([Accounts.root] + User.names).enumerated() {
            let user = User(name, number: number, in: self, chance: chance.fork())
            scriptedClients.append(user)
            queue.add(.scriptedClientActs(user), at: Moment(1_000_000))
        }
    }
}
