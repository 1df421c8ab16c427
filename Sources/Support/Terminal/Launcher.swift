import ArgumentParser
import Glibc
import GoFlags

/// Why a tool ends with status 1, as it is printed.
package struct Failure: Error, CustomStringConvertible {
    package var description: String

    package init(_ description: String) { self.description = description }
}

/// Parses the arguments as `type`, runs the command and ends the program: 0 fine, 1 damaged or failed
/// (`Error: …` on standard error), 2 usage. A command that printed its own complaint throws `ExitCode`.
package func launch<Command: ParsableCommand>(_ type: Command.Type) -> Never {
    let ending = outcome(type, of: GoArguments(Array(CommandLine.arguments.dropFirst()), for: type).arranged)
    if !ending.message.isEmpty {
        if ending.status == 0 {
            let output = Output.standard()
            output.line(ending.message)
            output.flush()
        } else {
            report(ending.message)
        }
    }
    exit(ending.status)
}

/// Runs the command; answers the status to end with, and what is to be said besides.
package func outcome<Command: ParsableCommand>(
    _ type: Command.Type, of arguments: [String]
) -> (status: Int32, message: String) {
    do {
        var command = try Command.parseAsRoot(arguments)
        try command.run()
        return (0, "")
    } catch let failure as Failure {
        return (1, "Error: \(failure)")
    } catch let code as ExitCode {
        return (code.rawValue, "")
    } catch {
        let text = Command.fullMessage(for: error)
        switch Command.exitCode(for: error) {
        case .success: return (0, text)
        case .validationFailure: return (2, text + suggestion(type, arguments))
        default: return (1, "Error: \(error)")
        }
    }
}

/// The command that a mistyped one was probably meant to be, in a line behind the complaint.
private func suggestion<Command: ParsableCommand>(_ type: Command.Type, _ arguments: [String]) -> String {
    guard let typed = arguments.first, !typed.hasPrefix("-") else { return "" }
    let names = type.configuration.subcommands.map { $0._commandName }
    guard !names.contains(typed), let near = nearName(to: typed, among: names) else { return "" }
    return "\nDid you mean '\(near)'?"
}
