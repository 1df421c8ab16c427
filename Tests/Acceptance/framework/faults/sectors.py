"""Damages a file as disks do."""

PAGE, SECTOR = 4096, 512
KINDS = ["one bit", "one bit", "bits", "bits", "zeroed sector", "foreign sector", "zeroed page", "lost page", "cut"]


def damaged(data, earlier, places, kind, chance):
    """The bytes with that kind of damage at all these offsets. A page whose write is lost has the `earlier` ones."""
    if kind == "cut":
        return data[:chance.choice([0, places[0], places[0] // PAGE * PAGE])]
    result = bytearray(data)
    bits = chance.sample(range(32), 1 if kind == "one bit" else chance.randint(2, 5))
    for place in places:
        size = PAGE if "page" in kind else SECTOR
        start, other = place // size * size, chance.randrange(len(data) // size) * size
        if "bit" in kind:
            for bit in bits:
                result[min(place + bit // 8, len(data) - 1)] ^= 1 << bit % 8
        elif kind == "foreign sector":
            result[start:start + size] = data[other:other + size]
        else:
            left = earlier[start:start + size] if kind == "lost page" else b""
            result[start:start + size] = left.ljust(size, b"\0")
    return bytes(result)
