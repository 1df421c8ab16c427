/// A size as etcd's tools print it (humanize, SI units): "20 kB", "1.2 MB", "83 MB".
package func sizeText(_ bytes: UInt64) -> String {
    if bytes < 1000 { return "\(bytes) B" }
    var unit = 0
    var scaled = Double(bytes)
    let units = ["B", "kB", "MB", "GB", "TB", "PB", "EB"]
    while scaled >= 1000, unit < units.count - 1 {
        scaled /= 1000
        unit += 1
    }
    // Below ten one digit behind the point, otherwise none.
    let tenths = Int(scaled * 10 + 0.5)
    return tenths < 100
        ? "\(tenths / 10).\(tenths % 10) \(units[unit])" : "\(Int(scaled + 0.5)) \(units[unit])"
}
