/// Finds out whether an address belongs to one of some names, by asking the name service both ways, in a
/// thread for each question.
package final class HostCheck {
    private struct Found: Sendable {
        let number: UInt64
        let isIt: Bool
    }

    private final class Question {
        var thread: Thread?
        let answer: (Bool) -> Void

        init(_ thread: consuming Thread, _ answer: @escaping (Bool) -> Void) {
            self.thread = consume thread
            self.answer = answer
        }
    }

    private let loop: EventLoop
    private let found: Mailbox<Found>
    private var questions: [UInt64: Question] = [:]
    private var count: UInt64 = 0

    package init(loop: EventLoop) {
        self.loop = loop
        found = Mailbox(doorbell: loop.doorbell, capacity: NetLimits.lookupsMax)
        loop.onWake { [weak self] in self?.takeAnswers() }
    }

    /// Calls `answer` once on the loop, never from within this call: whether the address is called by one of
    /// the names (`*.` stands for any beginning), or one of them leads to it. With too many questions at a
    /// time, or without a thread, it is not.
    package func isAddress(_ peer: SocketAddress, of names: [String], _ answer: @escaping (Bool) -> Void) {
        count += 1
        let number = count
        do throws(NetError) {
            guard questions.count < NetLimits.lookupsMax else {
                throw .resolution(host: peer.description, code: 0)
            }
            let thread = try Thread(name: "lookup") { [found] in
                found.push(Found(number: number, isIt: Self.look(peer, names)))
            }
            questions[number] = Question(thread, answer)
        } catch {
            loop.schedule(after: .zero) { answer(false) }
        }
    }

    private func takeAnswers() {
        var batch: [Found] = []
        found.drain(into: &batch)
        for found in batch {
            guard let question = questions.removeValue(forKey: found.number) else { continue }
            question.thread.take()?.join()  // it has pushed its answer and is at its end
            question.answer(found.isIt)
        }
    }

    private static func look(_ peer: SocketAddress, _ names: [String]) -> Bool {
        for own in HostNames.names(of: peer) {
            for name in names where name == own || name.hasPrefix("*.") && own.hasSuffix(name.dropFirst()) {
                return true
            }
        }
        return names.contains { name in
            !name.hasPrefix("*.") && HostNames.resolve(name).contains { $0 == peer.host }
        }
    }
}
