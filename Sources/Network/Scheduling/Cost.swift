/// The one unit of work: the number of bytes that could be copied in the same time. Bytes that a step reads
/// or copies count as themselves, on top of these.
package enum Cost {
    /// Reading one key with its record.
    package static var key: Int { 1024 }
    /// Resuming a task, or moving a watcher from one state to another.
    package static var step: Int { 1024 }
    /// Applying one change.
    package static var change: Int { 512 }
}
