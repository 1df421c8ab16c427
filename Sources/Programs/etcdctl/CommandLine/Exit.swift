import EtcdClient
import Glibc
import Terminal

/// How the program ends when all did not go well; the text is printed behind `Error: `.
struct Exit: Error {
    /// etcdctl's statuses (pkg/cobrautl/error.go).
    enum Status: Int32 {
        case error = 1
        case badConnection = 2
        case invalidInput = 3
        case badFeature = 4
        case interrupted = 5
        case io = 6
        case badArguments = 128
    }

    var status: Int32
    /// Nil: everything is said.
    let text: String?

    init(_ status: Status, _ text: String?) {
        self.status = status.rawValue
        self.text = text
    }

    /// With the status of another program.
    init(status: Int32) {
        self.status = status
        text = nil
    }

    /// Warns of the failure of a connection that lies behind the error.
    init(_ error: any Error) {
        if let reason = (error as? EtcdError)?.connectionFailure { report("warning: \(reason)") }
        self = error as? Exit ?? Exit(.error, "\(error)")
    }

    static func badArguments(_ text: String) -> Exit { Exit(.badArguments, text) }
}

/// Says what there is to say, and ends the program.
func end(_ exit: Exit) -> Never {
    if let text = exit.text { report("Error: \(text)") }
    Glibc.exit(exit.status)
}
