import MemberCore
import Raft
import Replication
import Services
import Store

/// Delivers the letters of the workers, as the daemon's switchboard does, and shows them to the referee.
extension Member {
    func deliver(_ running: Running) {
        let letters = running.outbox.letters
        running.outbox.removeAll()
        for letter in letters { deliver(letter, running) }
    }

    private func deliver(_ letter: Letter, _ running: Running) {
        switch letter {
        case .replica(let input): tell(input, running)
        case .wakeReplica: planTurn(running)
        case .apply(let input):
            witness(input)
            if case .readable(let reads) = input { judge(reads, running) }
            if case .restore(let metadata) = input { interruptInstall(of: metadata, running) }
            running.applying.append(input)
            if running.isApplyPlanned { return }
            running.isApplyPlanned = true
            plan(.apply(running.boot), in: chance.skewed(1, cluster.scenario.applyTime))
        case .journal(let input):
            running.journaling.append(input)
            if running.journaling.count == 1 { plan(.written(running.boot), in: syncTime()) }
        case .snapshot(let input): tell(input, running)
        case .catchUp(let request):
            plan(.catchUp(running.boot, request), in: chance.skewed(20, cluster.scenario.syncTime))
        case .flushLater: if running.flushDemand.hasRisen { planFlush(running) }
        case .flushForSnapshot:
            running.waitingSnapshots += 1
            running.flushWorker.wantFlush()
            planFlush(running)
        case .messages(let messages): send(messages, running)
        case .snapshotMessage(let message, let path): stream(message, from: path, running)
        case .membershipChanged:
            // There is some time to tell the others that the entries are committed.
            if running.membership.isRemoved(id) { plan(.leave(running.boot), in: 1_000_000) }
        case .answers(let batch, loop: 0): running.loop.tell(.applied(batch))
        case .answers(let batch, _):
            running.supervision.reached.formUnion(batch.readable)
            if batch.replies.contains(where: { $0.id == running.supervision.request?.id }) {
                running.supervision.request?.succeeded = true
            }
        case .refused(let refusal):
            cluster.referee.dropped(refusal.tag)
            if refusal.tag == running.supervision.request?.id {
                running.supervision.request?.succeeded = false
            }
            running.loop.tell(.answered(.dropped([refusal.tag], .dropped)))
        case .readsDropped(let tokens): running.loop.tell(.answered(.readsDropped(tokens)))
        case .leaderChanged: running.loop.tell(.answered(.leaderChanged))
        case .restored: disturb(until: cluster.now)
        }
    }

    /// Tells the referee of entries that the replica gives out as committed.
    func witness(_ input: ApplyInput) {
        guard case .committed(let entries, _) = input else { return }
        for entry in entries {
            cluster.referee.committed(entry, by: id)
            cluster.delays.noteCommit(of: entry, at: self, in: cluster)
        }
    }

    private func judge(_ reads: [ReadState], _ running: Running) {
        let (status, count) = (running.replica.status, running.replica.configuration.voters.count)
        for read in reads {
            if let verdict = running.readChecker.verdict(on: read, status, voterCount: count) {
                cluster.referee.fail("member \(place): \(verdict)")
            }
        }
    }

    private func send(_ messages: [Message], _ running: Running) {
        for message in messages {
            let verdict =
                running.leaderChecker?.verdict(on: message)
                ?? running.readChecker.verdict(
                    on: message, running.replica.status, voters: running.replica.configuration.voters)
                ?? running.durableChecker.verdict(on: message, of: running)
                ?? cluster.transfers.verdict(on: message, of: self)
            if let verdict { cluster.referee.fail(verdict) }
            cluster.send(message, from: self)
            // The other messages of the member are never sent.
            if diesAfter(message) { return plan(.crash(running.boot), in: 0) }
        }
    }

    /// Now and then the power of a member fails right after it has voted, asked for a vote, acknowledged an
    /// append or sent entries.
    private func diesAfter(_ message: Message) -> Bool {
        guard cluster.phase == .wild else { return false }
        let scenario = cluster.scenario
        return switch message.payload {
        case .voteResponse(isGranted: true), .vote: chance.happens(scenario.crashAfterVotePermille)
        case .appendAccepted: chance.happens(scenario.crashAfterAcceptPermille)
        case .append(let append): !append.entries.isEmpty && chance.happens(scenario.crashAfterAppendPermille)
        default: false
        }
    }
}
