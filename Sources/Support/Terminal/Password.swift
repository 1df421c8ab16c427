import Glibc

/// Passwords that are asked for: on the terminal, else they are the next line of standard input.
package enum Password {
    /// Prints the prompt on standard error, and answers what was typed. `isInterrupted`: whether a signal
    /// that ended the wait is to end the question too.
    package static func ask(
        _ prompt: String, isInterrupted: () -> Bool = { true }
    ) throws(Failure) -> String {
        guard isatty(0) == 1 else { return try readLine(isInterrupted) }
        var settings = termios()
        // tcgetattr fills the struct, tcsetattr reads it.
        unsafe tcgetattr(0, &settings)
        var silent = settings
        silent.c_lflag &= ~tcflag_t(ECHO)
        unsafe tcsetattr(0, TCSAFLUSH, &silent)
        // Only now: who answers at once would be shown, and not heard.
        Terminal.prompt(prompt)
        letSignalsInterrupt(true)
        defer {
            unsafe tcsetattr(0, TCSAFLUSH, &settings)
            letSignalsInterrupt(false)
            Terminal.prompt("\n")
        }
        return try readLine(isInterrupted)
    }

    /// Chooses whether SIGINT and SIGTERM end a `read` that waits. Their handlers stay.
    private static func letSignalsInterrupt(_ interrupts: Bool) {
        for signal in [SIGINT, SIGTERM] {
            // The first call fills the struct, and the second reads it.
            var action = sigaction()
            unsafe sigaction(signal, nil, &action)
            action.sa_flags = interrupts ? action.sa_flags & ~SA_RESTART : action.sa_flags | SA_RESTART
            unsafe sigaction(signal, &action, nil)
        }
    }

    private static func readLine(_ isInterrupted: () -> Bool) throws(Failure) -> String {
        var line: [UInt8] = []
        var byte: UInt8 = 0
        while true {
            // One byte into one byte.
            switch unsafe read(0, &byte, 1) {
            case 1 where byte == UInt8(ascii: "\n"): return text(line)
            case 1: line.append(byte)
            case 0 where !line.isEmpty: return text(line)
            case 0: throw Failure("no password on standard input")
            default:
                if errno == EINTR, !isInterrupted() { continue }
                throw Failure(errno == EINTR ? "interrupted" : "the password cannot be read")
            }
        }
    }

    private static func text(_ line: [UInt8]) -> String {
        String(decoding: line.last == UInt8(ascii: "\r") ? line.dropLast() : line[...], as: UTF8.self)
    }
}
