import Glibc
import Net

/// Another program that a command runs, with its output among ours and nothing to read.
enum Subprocess {
    /// Runs it to its end, and answers its status; 128 and more: the signal that ended it. `variables` are
    /// added to ours, as `NAME=value`.
    static func run(_ arguments: [[UInt8]], variables: [[UInt8]]) async throws(Exit) -> Int32 {
        let child = try start(arguments, variables)
        return await withCheckedContinuation { continuation in
            // A thread, because a task that waits would keep another from renewing a lease.
            do throws(NetError) {
                _ = try Thread(name: "wait") { continuation.resume(returning: status(of: child)) }
            } catch {
                continuation.resume(returning: status(of: child))
            }
        }
    }

    private static func status(of child: pid_t) -> Int32 {
        var status: Int32 = 0
        // The status is written during the call.
        while unsafe waitpid(child, &status, 0) < 0, errno == EINTR {}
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

    private static func start(_ arguments: [[UInt8]], _ variables: [[UInt8]]) throws(Exit) -> pid_t {
        var actions = unsafe posix_spawn_file_actions_t()
        unsafe posix_spawn_file_actions_init(&actions)
        unsafe posix_spawn_file_actions_addopen(&actions, 0, "/dev/null", O_RDONLY, 0)
        // This program keeps signals from its threads (`Interruption`), which a child would inherit.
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
        var words = unsafe copies(of: arguments)
        var settings = unsafe copies(of: environment)
        defer {
            for unsafe copy in unsafe words + settings { unsafe free(copy) }
            unsafe posix_spawn_file_actions_destroy(&actions)
            unsafe posix_spawnattr_destroy(&attributes)
        }
        var child: pid_t = 0
        guard let program = unsafe words[0] else { throw Exit(.error, "no program") }
        let code = unsafe posix_spawnp(&child, program, &actions, &attributes, &words, &settings)
        if code == 0 { return child }
        let name = String(decoding: arguments[0], as: UTF8.self)
        // In Go's words, which tell a path from a name that is looked for.
        if !name.contains("/") {
            throw Exit(.error, "exec: \"\(name)\": executable file not found in $PATH")
        }
        let reason = unsafe String(cString: strerror(code))
        throw Exit(.error, "fork/exec \(name): \(reason.prefix(1).lowercased() + reason.dropFirst())")
    }
}
