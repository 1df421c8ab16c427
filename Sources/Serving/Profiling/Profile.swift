import Wire

/// A CPU profile in pprof's format. Source: github.com/google/pprof proto/profile.proto.
struct Profile {
    let places: [[UInt64]: Int]
    /// How long was looked, and since when (1970).
    let time: Duration
    let began: Duration
    let files: [ProgramFile]
    private var texts: [String: Int] = ["": 0]
    private var textList = [""]

    init(_ places: [[UInt64]: Int], files: [ProgramFile], time: Duration, began: Duration) {
        self.places = places
        self.files = files
        self.time = time
        self.began = began
    }

    private static let period = Int64(1_000_000_000 / Sampling.hertz)

    mutating func encoded() -> [UInt8] {
        let addresses = Set(places.keys.flatMap { $0.enumerated().map(Self.place) }).sorted()
        let numbers = Dictionary(uniqueKeysWithValues: addresses.enumerated().map { ($1, $0 + 1) })
        var output: [UInt8] = []
        output.appendField(1, always: kind("samples", "count"))
        output.appendField(1, always: kind("cpu", "nanoseconds"))
        for (frames, count) in places {
            var sample: [UInt8] = []
            for frame in frames.enumerated() { sample.appendField(1, Int64(numbers[Self.place(frame)] ?? 0)) }
            sample.appendField(2, always: UInt64(count))
            sample.appendField(2, always: UInt64(Int64(count) * Self.period))
            output.appendField(2, always: sample)
        }
        appendLocations(addresses, to: &output)
        output.appendField(9, began.nanoseconds)
        output.appendField(10, time.nanoseconds)
        output.appendField(11, always: kind("cpu", "nanoseconds"))
        output.appendField(12, Self.period)
        for text in textList { output.appendField(6, always: Array(text.utf8)) }
        return output
    }

    /// Behind the first come return addresses: the call lies before them.
    private static func place(_ frame: (offset: Int, element: UInt64)) -> UInt64 {
        frame.offset == 0 ? frame.element : frame.element - 1
    }

    private mutating func appendLocations(_ addresses: [UInt64], to output: inout [UInt8]) {
        var functions: [String: Int] = [:]
        var number: Int64 = 0
        var rest = addresses[...]
        for (index, file) in files.enumerated() {
            rest = rest.drop { address in
                if address >= file.start { return false }
                number += 1
                output.appendField(4, always: Self.location(number, address, mapping: 0, function: nil))
                return true
            }
            let own = rest.prefix { $0 < file.end }
            rest = rest.dropFirst(own.count)
            let names = file.functions(at: Array(own))
            output.appendField(3, always: mapping(index + 1, file, isNamed: !names.isEmpty))
            for address in own {
                number += 1
                var function: Int?
                if let name = names[address] {
                    if functions[name] == nil {
                        functions[name] = functions.count + 1
                        output.appendField(5, always: self.function(functions.count, name, file))
                    }
                    function = functions[name]
                }
                output.appendField(
                    4, always: Self.location(number, address, mapping: index + 1, function: function))
            }
        }
        for address in rest {
            number += 1
            output.appendField(4, always: Self.location(number, address, mapping: 0, function: nil))
        }
    }

    private static func location(
        _ number: Int64, _ address: UInt64, mapping: Int, function: Int?
    ) -> [UInt8] {
        var location: [UInt8] = []
        location.appendField(1, number)
        location.appendField(2, Int64(mapping))
        location.appendField(3, address)
        if let function {
            var line: [UInt8] = []
            line.appendField(1, Int64(function))
            location.appendField(4, always: line)
        }
        return location
    }

    private mutating func mapping(_ number: Int, _ file: ProgramFile, isNamed: Bool) -> [UInt8] {
        var mapping: [UInt8] = []
        mapping.appendField(1, Int64(number))
        mapping.appendField(2, file.start)
        mapping.appendField(3, file.end)
        mapping.appendField(4, file.offset)
        mapping.appendField(5, text(file.path))
        mapping.appendField(7, isNamed)
        return mapping
    }

    private mutating func function(_ number: Int, _ name: String, _ file: ProgramFile) -> [UInt8] {
        var function: [UInt8] = []
        function.appendField(1, Int64(number))
        function.appendField(2, text(name))
        function.appendField(3, text(name))
        function.appendField(4, text(file.path))
        return function
    }

    private mutating func kind(_ type: String, _ unit: String) -> [UInt8] {
        var kind: [UInt8] = []
        kind.appendField(1, text(type))
        kind.appendField(2, text(unit))
        return kind
    }

    /// The place of a text in the table of texts.
    private mutating func text(_ text: String) -> Int64 {
        if let known = texts[text] { return Int64(known) }
        texts[text] = textList.count
        textList.append(text)
        return Int64(textList.count - 1)
    }
}

extension Duration {
    fileprivate var nanoseconds: Int64 {
        let (seconds, attoseconds) = components
        return seconds * 1_000_000_000 + attoseconds / 1_000_000_000
    }
}
