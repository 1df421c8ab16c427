import Archive
import Glibc
import Net
import Synchronization
import Terminal

/// Renews the receipt of a folder on a thread of its own, so that a slow round does not look like a lost
/// cluster.
final class ReceiptRenewal: Sendable {
    private let store: Rclone
    private let receiptSeconds: Int
    private let end: Doorbell
    /// The folder whose receipt is renewed. A new cluster has none until its first upload has ended.
    private let current = Mutex<(folder: String, receipt: Receipt)?>(nil)

    init(_ store: Rclone, receiptSeconds: Int) throws(NetError) {
        (self.store, self.receiptSeconds, end) = (store, receiptSeconds, try Doorbell())
    }

    func keep(_ receipt: Receipt, in folder: String) { current.withLock { $0 = (folder, receipt) } }

    /// Renews for as long as `round` runs.
    func run(during round: () throws -> Void) throws {
        let thread = try Thread(name: "receipts") { [self] in
            // The pause between two rounds has taken the first third of the receipt's time.
            while !end.wait(timeout: .seconds(receiptSeconds) / 3) { renew() }
        }
        let result = Result { try round() }
        end.ring()
        thread.join()
        try result.get()
    }

    private func renew() {
        guard let (folder, earlier) = current.withLock({ $0 }) else { return }
        var receipt = earlier
        receipt.until = time(nil) + receiptSeconds
        do { try store.leave(receipt.name, in: folder) } catch {
            report("warning: \(store.name(folder)) could not be marked as in use: \(error)")
        }
    }
}
