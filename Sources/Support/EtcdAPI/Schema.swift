/// The messages of every rpc and of the log, for those who read or write any of them by the names of their
/// fields. The table itself is generated from the protos.
package enum Schema {
    /// Both sides of one rpc; the numbers are places in `messages`.
    package struct Method: Sendable {
        package enum Kind: Sendable { case unary, serverStream, bidirectional }

        /// `/etcdserverpb.KV/Put`
        package let path: String
        package let request: Int
        package let response: Int
        package let kind: Kind

        init(_ path: String, _ request: Int, _ response: Int, _ kind: Kind) {
            self.path = path
            self.request = request
            self.response = response
            self.kind = kind
        }
    }

    /// The fields of one message.
    package final class Message: Sendable {
        /// `etcdserverpb.PutRequest`
        package let name: String
        /// In the order of their declaration.
        package let fields: [Field]
        /// The place of a field in `fields` by its number, -1 where there is none.
        private let places: [Int8]

        init(_ name: String, _ fields: [Field]) {
            self.name = name
            self.fields = fields
            var places = [Int8](repeating: -1, count: (fields.map(\.number).max() ?? 0) + 1)
            for (place, field) in fields.enumerated() { places[field.number] = Int8(place) }
            self.places = places
        }

        /// The place of a field in `fields`.
        package func place(number: Int) -> Int? {
            number < places.count && places[number] >= 0 ? Int(places[number]) : nil
        }

        package func field(number: Int) -> Field? { place(number: number).map { fields[$0] } }

        /// By the proto's name or the lowerCamelCase of it.
        package func field(named name: ArraySlice<UInt8>) -> Field? {
            for field in fields where field.isNamed(name) { return field }
            return nil
        }
    }

    /// One field of a message.
    package final class Field: Sendable {
        package enum Kind: Sendable, Equatable {
            case int32, int64, uint32, uint64, bool, string, bytes
            /// Only answers have it, and it is finite there.
            case double
            /// A place in `enumerations`.
            case enumeration(Int)
            /// A place in `messages`.
            case message(Int)
        }

        package let number: Int
        package let kind: Kind
        package let isRepeated: Bool
        /// The group of fields of which one is set.
        package let oneof: String?
        /// As the proto has it: `create_revision`.
        package let text: String
        package let name: [UInt8]
        /// `createRevision`
        package let camelName: [UInt8]
        /// `"create_revision":`
        package let key: [UInt8]

        init(_ number: Int, _ name: String, _ kind: Kind, isRepeated: Bool = false, oneof: String? = nil) {
            self.number = number
            self.kind = kind
            self.isRepeated = isRepeated
            self.oneof = oneof
            text = name
            self.name = Array(name.utf8)
            camelName = Self.camel(self.name)
            key = Array("\"\(name)\":".utf8)
        }

        func isNamed(_ text: ArraySlice<UInt8>) -> Bool {
            text.count == name.count && text.elementsEqual(name)
                || text.count == camelName.count && text.elementsEqual(camelName)
        }

        /// The name without underscores; the letter behind each is a capital.
        private static func camel(_ name: [UInt8]) -> [UInt8] {
            var camel: [UInt8] = []
            var raises = false
            for byte in name {
                if byte == UInt8(ascii: "_") {
                    raises = true
                } else {
                    camel.append(raises && byte >= 0x61 && byte <= 0x7a ? byte - 0x20 : byte)
                    raises = false
                }
            }
            return camel
        }
    }

    /// The names of an enumeration's values.
    package struct Enumeration: Sendable {
        package let values: [(number: Int32, name: String)]

        init(_ values: [(Int32, String)]) { self.values = values }

        package func name(of number: Int32) -> String? { values.first { $0.number == number }?.name }

        package func number(of name: String) -> Int32? { values.first { $0.name == name }?.number }
    }
}
