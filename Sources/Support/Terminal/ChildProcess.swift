import Glibc
import Synchronization

/// Another program that a command runs, with its output among ours and nothing to read.
package struct ChildProcess: Sendable {
    /// The programs for which `run` waits. It is nil once this process is about to end.
    private static let running = Mutex<Set<pid_t>?>([])

    package let id: pid_t

    /// Starts the program. `variables` are added to ours, as `NAME=value`.
    package init(_ arguments: [[UInt8]], variables: [[UInt8]] = []) throws(Failure) {
        try self.init(arguments, variables: variables, channel: nil)
    }

    /// Runs a program that reads all of `input` before it prints much, and returns what it has printed on
    /// standard output. It needs no file, so it works in a container whose root cannot be written.
    package static func run(_ words: [String], input: String) throws(Failure) -> (Int32, [UInt8]) {
        let (child, socket) = try connected(words.map { Array($0.utf8) }, at: [STDIN_FILENO, STDOUT_FILENO])
        defer { close(socket) }
        if running.withLock({ $0?.insert(child.id) }) == nil { kill(child.id, SIGKILL) }
        // If the program ends without reading, its status says why. The kernel copies during the calls.
        _ = unsafe send(socket, input, input.utf8.count, Int32(MSG_NOSIGNAL))
        shutdown(socket, Int32(SHUT_WR))
        let output = output(of: socket)
        let status = child.wait()
        while running.withLock({ $0?.remove(child.id) }) == nil { pause() }
        return (status, output)
    }

    /// Starts a program that has a socket as these descriptors. The caller has to close the other end.
    package static func connected(
        _ arguments: [[UInt8]], variables: [[UInt8]] = [], at targets: [Int32] = [STDIN_FILENO]
    ) throws(Failure) -> (child: ChildProcess, socket: Int32) {
        var ends: [Int32] = [0, 0]
        // The descriptors are written during the call.
        guard unsafe socketpair(AF_UNIX, Int32(SOCK_STREAM.rawValue | SOCK_CLOEXEC.rawValue), 0, &ends) == 0
        else {
            throw Failure("socketpair: errno \(errno)")
        }
        defer { close(ends[1]) }
        do {
            return (try ChildProcess(arguments, variables: variables, channel: (ends[1], targets)), ends[0])
        } catch {
            close(ends[0])
            throw error
        }
    }

    /// Reads a socket until its other end is closed.
    package static func output(of socket: Int32) -> [UInt8] {
        var (output, chunk) = ([UInt8](), [UInt8](repeating: 0, count: 1 << 16))
        while case let count = unsafe read(socket, &chunk, 1 << 16), count > 0 { output += chunk[..<count] }
        return output
    }

    /// Ends the programs of `run`, and waits for them. `run` never returns after this, so that nobody takes
    /// their end for a failure.
    package static func endAllBeforeExit() {
        for id in running.withLock({ $0.take() }) ?? [] where kill(id, SIGTERM) == 0 { waitpid(id, nil, 0) }
    }

    private init(
        _ arguments: [[UInt8]], variables: [[UInt8]], channel: (socket: Int32, targets: [Int32])?
    ) throws(Failure) {
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        if let (socket, targets) = channel {
            for target in targets { unsafe posix_spawn_file_actions_adddup2(&actions, socket, target) }
        } else {
            unsafe posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        }
        // A child would inherit the signals that this program has blocked.
        var attributes = posix_spawnattr_t()
        var none = sigset_t()
        unsafe sigemptyset(&none)
        unsafe posix_spawnattr_init(&attributes)
        unsafe posix_spawnattr_setsigmask(&attributes, &none)
        unsafe posix_spawnattr_setflags(&attributes, Int16(POSIX_SPAWN_SETSIGMASK))
        var environment = variables
        var place = 0
        while let entry = unsafe environ[place] {
            unsafe environment.append(Array(UnsafeRawBufferPointer(start: entry, count: strlen(entry))))
            place += 1
        }
        // Copies that live until the child has its own.
        var words = unsafe Self.copies(of: arguments)
        var settings = unsafe Self.copies(of: environment)
        defer {
            // swift-format-ignore
            for unsafe copy in unsafe words + settings { unsafe free(copy) }
            unsafe posix_spawn_file_actions_destroy(&actions)
            unsafe posix_spawnattr_destroy(&attributes)
        }
        var child: pid_t = 0
        guard let program = unsafe words[0] else { throw Failure("no program") }
        let code = unsafe posix_spawnp(&child, program, &actions, &attributes, &words, &settings)
        id = child
        if code == 0 { return }
        let name = String(decoding: arguments[0], as: UTF8.self)
        // In Go's words, which tell a path from a name that is looked for.
        if !name.contains("/") {
            throw Failure("exec: \"\(name)\": executable file not found in $PATH")
        }
        let reason = unsafe String(cString: strerror(code))
        throw Failure("fork/exec \(name): \(reason.prefix(1).lowercased() + reason.dropFirst())")
    }

    /// Waits for the end, and returns the exit status, or 128 plus the signal that ended the program.
    package func wait(reapingOthers: Bool = false) -> Int32 {
        var status: Int32 = 0
        // The status is written during the call.
        while case let ended = unsafe waitpid(reapingOthers ? -1 : id, &status, 0),
            ended < 0 ? errno == EINTR : ended != id
        {}
        let signal = status & 0x7f
        return signal == 0 ? status >> 8 & 0xff : 128 + signal
    }

    /// C strings, and the null pointer that ends their list.
    private static func copies(of texts: [[UInt8]]) -> [UnsafeMutablePointer<CChar>?] {
        var copies: [UnsafeMutablePointer<CChar>?] = unsafe []
        for text in texts {
            let letters = text.map { CChar(bitPattern: $0) } + [0]
            unsafe copies.append(strdup(letters))
        }
        unsafe copies.append(nil)
        return unsafe copies
    }
}
