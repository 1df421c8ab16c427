import CPlatform
import Net

/// Finds out what the process does with its processors' time.
enum Sampling {
    /// For each second of a thread's processor time.
    static let hertz = 100

    /// Why there is no profile.
    struct Problem: Error { let errno: Int32 }

    /// How often threads were at each place: an instruction with its callers. Returns after `time`.
    static func run(for time: Duration, _ doorbell: Doorbell) throws(Problem) -> [[UInt64]: Int] {
        let seconds = Int(time.components.seconds) + 1
        let capacity = seconds * hertz * Int(platform_processor_count()) * 2
        let result = platform_profile_start(Int32(hertz), capacity)
        if result != 0 { throw Problem(errno: -result) }
        doorbell.wait(timeout: time)
        var places: [[UInt64]: Int] = [:]
        var samples: UnsafePointer<platform_sample>?
        // They are there until they are released.
        let count = unsafe platform_profile_stop(&samples)
        if let samples = unsafe samples {
            for unsafe sample in unsafe UnsafeBufferPointer(start: samples, count: count) {
                let frames = unsafe withUnsafeBytes(of: sample.frames) { bytes in
                    unsafe Array(bytes.bindMemory(to: UInt64.self).prefix(Int(sample.count)))
                }
                places[frames, default: 0] += 1
            }
        }
        platform_profile_release()
        return places
    }
}
