import GoFlags
import Testing

@Suite struct FlagReaderTests {
    /// The items of a line, then the error if there is one. `--all` is a switch, and `--out` is not.
    private func read(_ line: String, _ syntax: FlagSyntax) -> [String] {
        var reader = FlagReader<String>(line.split(separator: " ").map(String.init), syntax) { name in
            switch name {
            case .long("all"), .letter("a"): ("all", true)
            case .long("out"), .letter("o"): ("out", false)
            default: nil
            }
        }
        var items: [String] = []
        do throws(FlagError) {
            while let item = try reader.next() {
                switch item {
                case .flag(let flag, _, let value): items.append("\(flag):" + text(value))
                case .argument(let word): items.append(text(word))
                case .endOfFlags: return items + ["end"] + reader.rest.map(text)
                }
            }
        } catch {
            items.append(error.description)
        }
        return items
    }

    private func text(_ bytes: [UInt8]) -> String { String(decoding: bytes, as: UTF8.self) }

    @Test(arguments: [
        ("--out a --out=b=c --out=", ["out:a", "out:b=c", "out:"]),
        ("--all false --all=false", ["all:true", "false", "all:false"]),
        ("--out --all --out --", ["out:--all", "out:--"]),
        ("- x -- --all", ["-", "x", "end", "--all"]),
        ("---all", ["bad flag syntax: ---all"]), ("--=x", ["bad flag syntax: --=x"]),
    ])
    func `both syntaxes read two dashes alike`(line: String, items: [String]) {
        #expect(read(line, .flag) == items)
        #expect(read(line, .pflag) == items)
    }

    @Test(arguments: [
        ("-out a -all", ["out:a", "all:true"]), ("-a", ["flag provided but not defined: -a"]),
        ("--no=1", ["flag provided but not defined: -no"]), ("--out", ["flag needs an argument: -out"]),
    ])
    func `one dash is as good as two for the package flag`(line: String, items: [String]) {
        #expect(read(line, .flag) == items)
    }

    @Test(arguments: [
        ("-o a -ob -o=c -out", ["out:a", "out:b", "out:c", "out:ut"]),
        ("-aao x -a=false", ["all:true", "all:true", "out:x", "all:false"]),
        ("-axo", ["all:true", "unknown shorthand flag: 'x' in -xo"]),
        ("-ao", ["all:true", "flag needs an argument: 'o' in -o"]),
        ("--no=1", ["unknown flag: --no"]), ("--out", ["flag needs an argument: --out"]),
    ])
    func `one dash is followed by letters for pflag`(line: String, items: [String]) {
        #expect(read(line, .pflag) == items)
    }

    @Test func `a value keeps bytes that are no text`() throws {
        var reader = FlagReader<Int>([Array("--key=".utf8) + [0xff, 0]], .pflag) { _ in (0, false) }
        guard case .flag(_, let name, let value) = try reader.next() else {
            Issue.record("The word was not read as a flag.")
            return
        }
        #expect(name == .long("key"))
        #expect(value == [0xff, 0])
    }
}
