import Glibc
import Net
import Terminal
import Transfer

/// Makes Ctrl-C, `kill` and a closed terminal end rclone and remove the temporary folders, which hold values
/// without encryption. The signal then takes its usual effect. This must be called before any thread is
/// started.
package func cleanUpAtSignals() {
    // The sets are read and written during the calls only.
    var signals = sigset_t()
    unsafe sigemptyset(&signals)
    // A blocked signal arrives even if it is ignored, as under `nohup`.
    for number in [SIGINT, SIGTERM, SIGHUP] where !isIgnored(signal: number) {
        unsafe sigaddset(&signals, number)
    }
    unsafe pthread_sigmask(SIG_BLOCK, &signals, nil)
    do throws(NetError) {
        try Thread(name: "signals") { [signals] in cleanUp(at: signals) }.detach()
    } catch {
        // The command itself may well work without a further thread.
        unsafe pthread_sigmask(SIG_UNBLOCK, &signals, nil)
    }
}

private func cleanUp(at signals: sigset_t) {
    var (signals, number) = (signals, SIGTERM)
    // Both are read and written during the calls only.
    unsafe sigwait(&signals, &number)
    ChildProcess.endAllBeforeExit()
    TemporaryDirectory.removeAll()
    unsafe pthread_sigmask(SIG_UNBLOCK, &signals, nil)
    raise(number)
    // The first process of a container survives a signal for which it has no handler.
    _exit(128 + number)
}

/// Tells whether the program was started with this signal ignored. No handler may be installed for it.
package func isIgnored(signal number: Int32) -> Bool {
    let previous = signal(number, SIG_IGN)
    signal(number, previous)
    // The only other action is the default, which is nil.
    return previous != nil
}
