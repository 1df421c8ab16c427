import EtcdAPI
import SwiftProtobuf

/// A CPU profile in pprof's format, which `Protos/pprof.proto` describes.
struct Profile {
    private static let period = Int64(1_000_000_000 / Sampling.hertz)

    private var message = PprofProfile.with { $0.texts = [""] }
    private var textIndexes: [String: Int64] = ["": 0]
    private var functionIDs: [String: Int64] = [:]

    /// `stacks` counts how often each stack was seen during `time`. `began` is the time since 1970.
    init(_ stacks: [[UInt64]: Int], files: [ProgramFile], time: Duration, began: Duration) {
        message.sampleTypes = [valueType("samples", "count"), valueType("cpu", "nanoseconds")]
        (message.periodType, message.period) = (message.sampleTypes[1], Self.period)
        (message.timeNanos, message.durationNanos) = (Self.nanoseconds(began), Self.nanoseconds(time))
        let addresses = Set(stacks.keys.flatMap(Self.calls)).sorted()
        let ids = Dictionary(uniqueKeysWithValues: zip(addresses, Int64(1)...))
        message.locations = zip(1..., addresses).map { id, address in
            .with { ($0.id, $0.address) = (id, address) }
        }
        message.samples = stacks.map { stack, count in
            .with {
                $0.locations = Self.calls(stack).compactMap { ids[$0] }
                $0.values = [Int64(count), Int64(count) * Self.period]
            }
        }
        for file in files { add(file, addresses) }
    }

    var encoded: [UInt8] { message.encoded }

    /// All frames but the first are return addresses, and the call lies before them.
    private static func calls(_ stack: [UInt64]) -> [UInt64] {
        stack.prefix(1) + stack.dropFirst().map { $0 - 1 }
    }

    private static func nanoseconds(_ time: Duration) -> Int64 { Int64(time.attoseconds / 1_000_000_000) }

    /// Adds the mapping of a file, and the functions of the locations in it. `addresses` are those of all
    /// locations.
    private mutating func add(_ file: ProgramFile, _ addresses: [UInt64]) {
        let own = addresses.indices.filter { addresses[$0] >= file.start && addresses[$0] < file.end }
        let names = file.functions(at: own.map { addresses[$0] })
        let (id, path) = (Int64(message.mappings.count + 1), text(file.path))
        message.mappings.append(
            .with {
                ($0.id, $0.file, $0.isSymbolized) = (id, path, !names.isEmpty)
                ($0.start, $0.limit, $0.offset) = (file.start, file.end, file.offset)
            })
        for index in own {
            message.locations[index].mapping = id
            guard let name = names[addresses[index]] else { continue }
            message.locations[index].line.function = function(name, file: path)
        }
    }

    /// The id of a function, which is added if it is new.
    private mutating func function(_ name: String, file: Int64) -> Int64 {
        if let known = functionIDs[name] { return known }
        let (id, text) = (Int64(message.functions.count + 1), text(name))
        message.functions.append(.with { ($0.id, $0.name, $0.systemName, $0.file) = (id, text, text, file) })
        functionIDs[name] = id
        return id
    }

    private mutating func valueType(_ type: String, _ unit: String) -> PprofValueType {
        .with { ($0.type, $0.unit) = (text(type), text(unit)) }
    }

    /// The index of a text in the table of texts, to which it is added if it is new.
    private mutating func text(_ text: String) -> Int64 {
        if let known = textIndexes[text] { return known }
        textIndexes[text] = Int64(message.texts.count)
        message.texts.append(text)
        return Int64(message.texts.count - 1)
    }
}
