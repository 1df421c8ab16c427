/// So many unchanged lines are shown on each side of a change.
private let contextCount = 2
/// Comparing takes quadratic time and memory, so a longer changed part is shown as replaced altogether.
private let comparedLinesMax = 4000

/// Returns the lines that were removed with `-`, those that were added with `+`, and some around them.
package func differences(from old: [String], to new: [String]) -> [String] {
    let all = marked(old, new)
    var (shown, next) = ([String](), 0)
    for place in all.indices {
        let near = all[max(0, place - contextCount)..<min(all.count, place + contextCount + 1)]
        guard near.contains(where: { $0.mark != " " }) else { continue }
        if place > next { shown.append("  ...") }
        shown.append("\(all[place].mark) \(all[place].line)")
        next = place + 1
    }
    return shown.isEmpty || next == all.count ? shown : shown + ["  ..."]
}

/// Returns the lines of both texts in one list.
private func marked(_ old: [String], _ new: [String]) -> [(mark: Character, line: String)] {
    // Strings are equal even where their accents are encoded differently.
    func areEqual(_ a: String, _ b: String) -> Bool { a.utf8.elementsEqual(b.utf8) }
    let head = zip(old, new).prefix(while: areEqual).count
    let tail = zip(old[head...].reversed(), new[head...].reversed()).prefix(while: areEqual).count
    let (before, after) = (old[head...].dropLast(tail), new[head...].dropLast(tail))
    var (removed, added) = (Set(before.indices), Set(after.indices))
    if before.count + after.count <= comparedLinesMax {
        (removed, added) = ([], [])
        for change in after.difference(from: before, by: areEqual) {
            switch change {
            case .remove(let offset, _, _): removed.insert(head + offset)
            case .insert(let offset, _, _): added.insert(head + offset)
            }
        }
    }
    var lines: [(mark: Character, line: String)] = []
    var (oldPlace, newPlace) = (0, 0)
    while oldPlace < old.count || newPlace < new.count {
        let mark: Character = removed.contains(oldPlace) ? "-" : added.contains(newPlace) ? "+" : " "
        lines.append((mark, mark == "+" ? new[newPlace] : old[oldPlace]))
        if mark != "+" { oldPlace += 1 }
        if mark != "-" { newPlace += 1 }
    }
    return lines
}
