import Invariants

/// What all connections of a server have in common, on every loop.
package final class HTTPConfiguration: Sendable {
    package let limits: HTTPLimits
    package let routes: GRPCRoutes
    /// The request metadata that is kept for `GRPCCall.metadata`, in lower case; everything else is
    /// dropped as it arrives.
    package let metadataKeys: [StaticString]

    package init(limits: HTTPLimits = HTTPLimits(), routes: GRPCRoutes, metadataKeys: [StaticString] = []) {
        invariant(
            metadataKeys.count < 256,
            "There are \(metadataKeys.count) metadata keys, but a key's place has one byte.")
        invariant(
            limits.partialBytesMax >= limits.messageBytesMax,
            "The limit for unfinished messages is below the size of one message.")
        invariant(
            limits.windowBytes >= 65_535,
            "The window is below 65535 bytes, which clients may use before they read the settings.")
        invariant(
            limits.headerListBytesMax <= 65_535,
            "The header list may have more than 65535 bytes, but a value's length has two bytes.")
        self.limits = limits
        self.routes = routes
        self.metadataKeys = metadataKeys
    }
}
