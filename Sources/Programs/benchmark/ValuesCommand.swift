import ArgumentParser
import LoadGeneration
import Terminal

extension Values.Content: ExpressibleByArgument {}

/// What the bytes of values are like.
struct ContentOptions: ParsableArguments {
    @Option(
        name: .customLong("val-content"),
        help: """
            random: cut from one short random text, so large values overlap. kubernetes: they differ, and \
            compress like its objects. encrypted: they differ, and do not compress.
            """)
    var content = Values.Content.random
}

struct ValuesCommand: ParsableCommand {
    static let configuration = CommandConfiguration(
        commandName: "values",
        abstract: "Writes the values of a load to standard output, one after the other.")

    @Option(
        name: .customLong("val-size"), parsing: .unconditional, help: "Bytes of a value (default: 8).",
        transform: SizeDistribution.read)
    var valSize = SizeDistribution.fixed(8)
    @OptionGroup var bytes: ContentOptions
    @Option(parsing: .unconditional, help: "Values in all.")
    var total = 1
    @Option(help: "Where chance begins, as for a load.")
    var seed: UInt64 = 1

    func validate() throws {
        if total < 1 { throw ValidationError("--total must be at least 1.") }
    }

    func run() {
        var source = Values(size: valSize, content: bytes.content, seed: seed)
        let output = Output.standard()
        for _ in 0..<total { output.write(Array(source.draw())) }
        output.flush()
    }
}
