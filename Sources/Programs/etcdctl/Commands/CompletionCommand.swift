import Terminal

extension Etcdctl {
    static let completion = Command(
        use: "completion", short: "Generate the autocompletion script for the specified shell",
        group: .utility,
        commands: [
            script("bash", "source <(etcdctl completion bash)", bash),
            script("zsh", "source <(etcdctl completion zsh)", zsh),
            script("fish", "etcdctl completion fish | source", fish),
            script(
                "powershell", "etcdctl completion powershell | Out-String | Invoke-Expression", powershell),
        ])

    /// What the scripts ask: the words of the line so far, the last one unfinished.
    static let complete = Command(use: "__complete", short: "", isHidden: true) { _ in }

    private static let noDescriptions = Flag("no-descriptions", false, "disable completion descriptions")

    private static func script(_ shell: String, _ load: String, _ text: String) -> Command {
        Command(
            use: shell, short: "Generate the autocompletion script for \(shell)",
            long:
                "Prints a script that completes commands and flags. To load it into this shell:\n\n\t\(load)",
            flags: [noDescriptions]
        ) { _ in print(text) }
    }

    /// What the last word can become, a line each.
    static func completions(_ words: [[UInt8]]) -> [String] {
        guard var last = words.last.map({ String(decoding: $0, as: UTF8.self) }) else { return [] }
        // What is typed may be unfinished or wrong anywhere: then there is nothing to complete.
        guard let (path, _) = try? CommandPath.find(root, Array(words.dropLast())) else { return [] }
        // Bash takes the sign of `--order=` for a word.
        var previous = words.dropLast().map { String(decoding: $0, as: UTF8.self) }
        if last == "=" { last = "" } else if previous.last == "=" { previous.removeLast() }
        // PowerShell has no one way to pass an empty word: old versions drop it without its quotes, and those
        // from 7.3 on pass the quotes too.
        if last == "\"\"" { last = "" }
        if let equals = last.firstIndex(of: "="), let flag = path.flag(String(last[..<equals])) {
            return (choices[flag.name] ?? []).map { "--\(flag.name)=\($0)" }.filter { $0.hasPrefix(last) }
        }
        if let flag = previous.last.flatMap(path.flag), !flag.isSwitch {
            return (choices[flag.name] ?? []).filter { $0.hasPrefix(last) }
        }
        if last.hasPrefix("-") {
            return path.flags.filter { !$0.isHidden }.map { "--" + $0.name }.filter { $0.hasPrefix(last) }
                .sorted()
        }
        return path.command.commands.filter { !$0.isHidden }.map(\.name).filter { $0.hasPrefix(last) }
            .sorted()
    }

    /// What flags take that take one of a few words.
    private static let choices = [
        "write-out": ["fields", "json", "protobuf", "simple", "table"], "order": ["ASCEND", "DESCEND"],
        "sort-by": ["CREATE", "KEY", "MODIFY", "VALUE", "VERSION"], "consistency": ["l", "s"],
        "load": ["s", "m", "l", "xl"],
    ]

    private static let bash = """
        _etcdctl() {
            local IFS=$'\\n'
            COMPREPLY=($("${COMP_WORDS[0]}" __complete "${COMP_WORDS[@]:1:COMP_CWORD}" 2>/dev/null))
        }
        complete -o default -F _etcdctl etcdctl
        """

    private static let zsh = """
        #compdef etcdctl
        _etcdctl() {
            local -a found
            found=("${(@f)$("${words[1]}" __complete "${(@)words[2,CURRENT]}" 2>/dev/null)}")
            if [[ -n "${found[1]}" ]]; then compadd -a found; else _files; fi
        }
        compdef _etcdctl etcdctl
        """

    private static let fish = """
        function __etcdctl_complete
            set -l words (commandline -opc)
            $words[1] __complete $words[2..-1] (commandline -ct) 2>/dev/null
        end
        complete -c etcdctl -a '(__etcdctl_complete)'
        """

    private static let powershell = """
        Register-ArgumentCompleter -Native -CommandName etcdctl -ScriptBlock {
            param($word, $line, $position)
            $before = @($line.CommandElements | Select-Object -Skip 1 |
                Where-Object { $_.Extent.EndOffset -lt $position } | ForEach-Object { $_.ToString() })
            if ($word -eq '') { $word = '""' }
            & $line.GetCommandName() __complete @before $word 2>$null |
                ForEach-Object { [System.Management.Automation.CompletionResult]::new($_) }
        }
        """
}
