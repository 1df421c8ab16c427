package import SwiftProtobuf

/// Messages that are rare are written with the generated code; the frequent ones by hand.
extension SwiftProtobuf.Message {
    package var encoded: [UInt8] {
        guard let bytes: [UInt8] = try? serializedBytes() else {
            fatalError("A message of the server is larger than protobuf allows.")
        }
        return bytes
    }
}
