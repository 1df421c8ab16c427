import Glibc
import HTTP
import Net
import Notation

/// The pages below `/debug/pprof/` of one event loop.
package final class ProfilePages: WebApplication {
    private static let secondsMax = 300
    private static let index = """
        /debug/pprof/profile?seconds=30  what the processors do meanwhile, for `go tool pprof`

        There are no profiles of Go's heap and goroutines: this program has none.

        """

    private let loop: EventLoop
    private let answers: Mailbox<Answer>
    private var waiting: [Int: WebResponder] = [:]
    private var count = 0

    private struct Answer: Sendable {
        let number: Int
        let response: WebResponse
    }

    package init(_ loop: EventLoop) {
        self.loop = loop
        answers = Mailbox(doorbell: loop.doorbell, capacity: 1024)
        loop.onWake { [unowned self] in deliver() }
    }

    package func handle(_ request: WebRequest, _ responder: WebResponder) {
        switch request.path {
        case "/debug/pprof", "/debug/pprof/": responder.respond(.text(200, Self.index))
        case "/debug/pprof/profile": profile(request.query, responder)
        default:
            responder.respond(
                .text(
                    404,
                    "No such profile; /debug/pprof/profile is one of the processors.\n"
                ))
        }
    }

    private func profile(_ query: String, _ responder: WebResponder) {
        let wanted = query.split(separator: "&").first { $0.hasPrefix("seconds=") }?.dropFirst(8)
        guard let seconds = wanted.map({ Int($0) }) ?? 30, (1...Self.secondsMax).contains(seconds) else {
            return responder.respond(.text(400, "seconds must be a number from 1 to \(Self.secondsMax)\n"))
        }
        count += 1
        let number = count
        waiting[number] = responder
        let answers = answers
        do throws(NetError) {
            let pause = try Doorbell()
            // Nobody joins it: it ends with its answer.
            let thread = try Thread(name: "profile") {
                answers.push(Answer(number: number, response: Self.taken(.seconds(seconds), pause)))
            }
            thread.detach()
        } catch {
            waiting[number] = nil
            responder.respond(.text(500, "Could not enable CPU profiling: \(error)\n"))
        }
    }

    /// Takes a profile on the thread that calls, which waits as long.
    private static func taken(_ time: Duration, _ pause: Doorbell) -> WebResponse {
        let began = Duration.microseconds(Dates.now())
        do throws(Sampling.Problem) {
            let places = try Sampling.run(for: time, pause)
            let profile = Profile(places, files: ProgramFile.all(), time: time, began: began)
            let headers = [
                WebHeader("Content-Type", "application/octet-stream"),
                WebHeader("Content-Disposition", "attachment; filename=\"profile\""),
            ]
            return WebResponse(status: 200, headers: headers, body: profile.encoded)
        } catch {
            let reason = error.errno == EBUSY ? "cpu profiling already in use" : "error \(error.errno)"
            return .text(500, "Could not enable CPU profiling: \(reason)\n")
        }
    }

    private func deliver() {
        if answers.isEmpty { return }
        var batch: [Answer] = []
        answers.drain(into: &batch)
        for answer in batch { waiting.removeValue(forKey: answer.number)?.respond(answer.response) }
    }
}

extension WebResponse {
    fileprivate static func text(_ status: Int, _ text: String) -> WebResponse {
        WebResponse(
            status: status, headers: [WebHeader("Content-Type", "text/plain; charset=utf-8")],
            body: Array(text.utf8))
    }
}
