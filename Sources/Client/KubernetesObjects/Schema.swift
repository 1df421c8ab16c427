/// The fields of Kubernetes' messages. They are read from a generated text at their first use, because a
/// text costs the compiler nothing.
enum Schema {
    /// The fields of a message by their numbers.
    typealias Message = [Int: Field]

    enum Shape: Substring {
        case one, list, map
        /// Kubernetes writes the field always, and shows it only if it is not zero or empty.
        case omitEmpty
        /// The fields of this message are shown among those of its parent.
        case inline
    }

    /// The types that are shown without names of fields.
    enum Scalar: Substring {
        case string, bytes, bool, int, time, microTime, intOrString
        /// A message whose first field is a text, such as a quantity.
        case wrapped
        /// A message whose first field is a list of texts.
        case strings
    }

    struct Field {
        let name: String
        let shape: Shape
        /// The raw value of a `Scalar`, or the name of a message.
        let type: Substring
    }

    /// A line has the name of a message, and `number:name:shape:type` for each field.
    static let messages: [Substring: Message] = table(messagesText).mapValues { words in
        words.reduce(into: [:]) { message, word in
            let parts = split(word, at: ":")
            guard let number = Int(parts[0]), let shape = Shape(rawValue: parts[2]) else {
                fatalError("The generated schema of Kubernetes has a malformed field: \(word)")
            }
            message[number] = Field(name: String(parts[1]), shape: shape, type: parts[3])
        }
    }

    /// A line has an `apiVersion` and what the names of its messages begin with.
    private static let packages = table(packagesText)

    /// Of an unknown kind only the metadata are known, which every object has in its first field.
    static func message(apiVersion: String, kind: String) -> Message {
        packages[apiVersion[...]]?.first.flatMap { messages["\($0).\(kind)"] }
            ?? [1: Field(name: "metadata", shape: .one, type: "meta.v1.ObjectMeta")]
    }

    /// The other words of each line by its first.
    private static func table(_ text: String) -> [Substring: ArraySlice<Substring>] {
        let lines = split(text[...], at: "\n").map { split($0, at: " ") }
        return Dictionary(uniqueKeysWithValues: lines.map { ($0[0], $0.dropFirst()) })
    }

    private static func split(_ text: Substring, at separator: Unicode.Scalar) -> [Substring] {
        text.utf8.split(separator: UInt8(ascii: separator)).map { Substring($0) }
    }
}
