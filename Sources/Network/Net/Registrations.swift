import Invariants

/// A slot in the table of handlers, with the generation that distinguishes it from earlier uses of the slot.
struct Registration: Equatable {
    let slot: UInt32
    let generation: UInt32

    /// The number that epoll returns with an event: the generation in the high half, the slot in the low
    /// half.
    var eventData: UInt64 { UInt64(generation) << 32 | UInt64(slot) }
}

/// The handlers of a loop by slot.
///
/// The generation prevents that an event of a closed descriptor reaches a new one:
///
///     1  one epoll_wait reports A and B
///     2  handling A closes B; its slot is given to a new connection C accepted in the same pass
///     3  the event of B is handled: it has the slot of C, but an old generation, and is dropped
struct Registrations {
    /// The event data of the doorbell. It has no slot, because the loop reads the state of the doorbell
    /// directly.
    static let doorbell = UInt64.max

    private struct Slot {
        var generation: UInt32
        var handler: (any ReadinessHandler)?
    }

    private var slots: [Slot] = []
    private var free: [UInt32] = []

    mutating func add(_ handler: any ReadinessHandler) -> Registration {
        if let slot = free.popLast() {
            slots[Int(slot)].handler = handler
            return Registration(slot: slot, generation: slots[Int(slot)].generation)
        }
        slots.append(Slot(generation: 1, handler: handler))
        return Registration(slot: UInt32(slots.count - 1), generation: 1)
    }

    mutating func remove(_ registration: Registration) {
        let slot = Int(registration.slot)
        invariant(
            slots[slot].generation == registration.generation,
            "A descriptor was deregistered twice, and its place may belong to another one by now.")
        slots[slot].handler = nil
        slots[slot].generation &+= 1  // wraps after 2^32 uses of one slot: no event lives that long
        free.append(registration.slot)
    }

    func handler(_ eventData: UInt64) -> (any ReadinessHandler)? {
        let slot = Int(UInt32(truncatingIfNeeded: eventData))
        guard slot < slots.count, slots[slot].generation == UInt32(eventData >> 32) else { return nil }
        return slots[slot].handler
    }
}
