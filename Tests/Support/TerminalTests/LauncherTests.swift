import ArgumentParser
import Terminal
import Testing

/// A tool that ends in every way there is.
private struct Sample: ParsableCommand {
    static let configuration = CommandConfiguration(subcommands: [Work.self])

    struct Work: ParsableCommand {
        @Option var number: Int = 0
        @Option(name: [.long, .short]) var word = ""
        @Flag var raw = false
        @Flag(inversion: .prefixedNo) var secure = true
        @Argument var ending: String = "well"

        func validate() throws { if number < 0 { throw ValidationError("number is not negative.") } }

        func run() throws {
            switch ending {
            case "failure": throw Failure("the file is damaged")
            case "damage": throw ExitCode(1)
            case "format": throw ExitCode(4)
            default: return
            }
        }
    }
}

@Suite struct LauncherTests {
    /// `launch` reads the arguments of the process and ends it, so what it decides by is tested.
    private func status(_ arguments: [String]) -> (status: Int32, text: String) {
        let ending = outcome(Sample.self, of: GoArguments(arguments, for: Sample.self).arranged)
        return (ending.status, ending.message)
    }

    @Test func `0 is fine, 1 failed, 2 usage, and a status of the command's own is kept`() {
        #expect(status(["work"]) == (0, ""))
        #expect(status(["work", "failure"]) == (1, "Error: the file is damaged"))
        #expect(status(["work", "damage"]) == (1, ""))
        #expect(status(["work", "format"]) == (4, ""))
        #expect(status(["work", "-number", "-3"]).status == 2)
        #expect(status(["work", "--nosuch"]).status == 2)
        #expect(status(["nosuch"]).status == 2)
        #expect(!status(["nosuch"]).text.contains("Did you mean"))
        #expect(status(["wrok"]).text.hasSuffix("\nDid you mean 'work'?"))
        let help = status(["work", "-help"])
        #expect(help.status == 0 && help.text.contains("USAGE: "))
    }

    @Test(arguments: [
        ("work -raw -number 5", "work --raw --number=5"), ("--number -5 wo x", "work x --number=-5"),
        ("-w=json work", "work -w json"), ("-wjson work", "work -w json"), ("work -word w", "work --word=w"),
        ("work --word=true", "work --word=true"), ("--word work work", "work --word=work"),
        ("work --word= x", "work x --word "), ("work --raw=1", "work --raw"), ("work --raw --raw=F", "work"),
        ("work --raw=perhaps", "work --raw=perhaps"), ("work --secure=false", "work --no-secure"),
        ("--raw work -- -raw", "work --raw -- -raw"), ("work -5 - work", "work -5 - work"), ("-w json", ""),
        ("-help work", "work --help"), ("work -w", "work -w"),
    ])
    func `a line is read as Go's tools read it`(line: String, arranged: String) {
        let words = GoArguments(line.split(separator: " ").map(String.init), for: Sample.self).arranged
        #expect(words.joined(separator: " ") == arranged)
    }
}
