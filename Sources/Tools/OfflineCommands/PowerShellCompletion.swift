import ArgumentParser

/// Completes commands and flags in PowerShell, for which ArgumentParser has no script.
enum PowerShellCompletion {
    static var script: String {
        let lists = words(Etcdutl.self, path: "").map { path, words in
            "        '\(path)' = @(\(words.map { "'\($0)'" }.joined(separator: ", ")))"
        }
        return """
            Register-ArgumentCompleter -Native -CommandName etcdutl -ScriptBlock {
                param($word, $line, $position)
                $lists = @{
            \(lists.joined(separator: "\n"))
                }
                $path = ''
                foreach ($element in @($line.CommandElements | Select-Object -Skip 1)) {
                    $next = "$path $element".Trim()
                    $isBefore = $element.Extent.EndOffset -lt $position
                    if ($isBefore -and $lists.ContainsKey($next)) { $path = $next }
                }
                $lists[$path] | Where-Object { $_.StartsWith($word) } |
                    ForEach-Object { [System.Management.Automation.CompletionResult]::new($_) }
            }
            """
    }

    /// What may follow each command: its own commands, and the flags that its help names.
    private static func words(_ command: any ParsableCommand.Type, path: String) -> [(String, [String])] {
        let commands = command.configuration.subcommands
        let help = Etcdutl.helpMessage(for: command, columns: 1000)
        let flags = help.split { !$0.isLetter && $0 != "-" }.filter { $0.hasPrefix("--") && $0.count > 2 }
        let names = commands.map { $0._commandName }
        let own: [String] = names + Set(flags.map { String($0) }).sorted()
        let prefix = path.isEmpty ? "" : path + " "
        return [(path, own)] + zip(commands, names).flatMap { words($0, path: prefix + $1) }
    }
}
