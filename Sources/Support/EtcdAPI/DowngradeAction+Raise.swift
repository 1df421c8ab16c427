extension DowngradeRequest.DowngradeAction {
    /// Raises the version of the cluster to that of the program. etcd does not have this action, and answers
    /// "unknown method".
    package static let raise = Self.UNRECOGNIZED(100)
}
