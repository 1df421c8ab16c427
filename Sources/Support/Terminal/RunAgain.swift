import Glibc

/// Runs this program once more, with the same arguments, and ends as that does: for what depends on the
/// number of the process, which two containers may both have given. Nothing may have been printed yet.
package func runAgain() throws(Failure) -> Never {
    let mark = "ETCD_TOOL_RUNS_AGAIN"
    guard unsafe getenv(mark) == nil else { throw Failure("the database is in use by another container") }
    unsafe setenv(mark, "1", 1)
    var child: pid_t = 0
    let code = unsafe posix_spawn(&child, "/proc/self/exe", nil, nil, CommandLine.unsafeArgv, environ)
    guard code == 0 else { throw Failure("cannot start this program once more: errno \(code)") }
    var status: Int32 = 0
    while unsafe waitpid(child, &status, 0) < 0, errno == EINTR {}
    let signal = status & 0x7f
    exit(signal == 0 ? status >> 8 & 0xff : 128 + signal)
}
