import Glibc
import TestSupport
import Testing

@testable import Net

@Suite struct `Unix sockets` {
    @Test func `a socket file goes with its listener, and one left behind is replaced`() throws {
        let scratch = Scratch()
        let path = scratch.path + "/socket"
        do {
            let socket = try ListeningSocket(.unix(path: path))
            #expect(access(path, F_OK) == 0)
            // Somebody listens: the file is not taken from them.
            #expect(throws: NetError.self) { try ListeningSocket(.unix(path: path)) }
            // What a killed member leaves: the file has another name, and nobody removes it.
            #expect(rename(path, path + ".old") == 0)
            withExtendedLifetime(socket) {}
        }
        #expect(rename(path + ".old", path) == 0)
        do { _ = try ListeningSocket(.unix(path: path)) }
        #expect(access(path, F_OK) != 0)
    }

    @Test func `a closed socket frees its address at once, and leaves the next one alone`() throws {
        let scratch = Scratch()
        let path = scratch.path + "/socket"
        let first = try ListeningSocket(.unix(path: path))
        first.close()
        #expect(access(path, F_OK) != 0)
        let next = try ListeningSocket(.unix(path: path))
        first.close()
        #expect(access(path, F_OK) == 0)
        withExtendedLifetime(next) {}
    }

    @Test func `a file that is no socket stays`() throws {
        let scratch = Scratch()
        let path = scratch.path + "/file"
        close(open(path, O_CREAT | O_WRONLY, 0o600))
        defer { unlink(path) }
        #expect(throws: NetError.self) { try ListeningSocket(.unix(path: path)) }
        #expect(access(path, F_OK) == 0)
    }
}
