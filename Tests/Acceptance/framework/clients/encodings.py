"""Protobuf by hand: the encodings of a message that no library writes, and every decoder has to read."""

UNKNOWN_NUMBERS = [20, 63, 65, 2047, 20_000, (1 << 29) - 1]


def varint(number, padding=0):
    """`padding` makes it longer by so many bytes, up to the limit of ten."""
    number &= (1 << 64) - 1
    digits = [number >> shift & 127 for shift in range(0, max(number.bit_length(), 1), 7)]
    digits = (digits + [0] * padding)[:10]
    return bytes(each | 128 for each in digits[:-1]) + bytes(digits[-1:])


def field(number, payload):
    return varint(number << 3 | 2) + varint(len(payload)) + payload


class OddEncoder:
    """Encodes messages oddly, by a seeded `random`. Each encoding means what the usual one does."""

    def __init__(self, random):
        self.random = random

    def __call__(self, message):
        return b"".join(self.fields(message))

    def sometimes(self, share=0.2):
        return self.random.random() < share

    def fields(self, message):
        """The fields in any order, but each behind those that it overrides or follows in a list."""
        queues = [self.member(message, each) for each in message.DESCRIPTOR.fields if not each.containing_oneof]
        queues += [self.choice(message, each) for each in message.DESCRIPTOR.oneofs]
        queues += [[self.unknown()] for _ in range(2) if self.sometimes()]
        turns = [queue for queue in queues for _ in queue]
        self.random.shuffle(turns)
        return [queue.pop(0) for queue in turns]

    def member(self, message, about):
        value = getattr(message, about.name)
        if hasattr(value, "extend"):
            return [self.one(about, each) for each in value]
        if about.message_type:
            if not message.HasField(about.name):
                return []
            # Two halves of a message are merged.
            parts = self.fields(value)
            cut = self.random.randint(0, len(parts))
            halves = [parts[:cut], parts[cut:]] if self.sometimes(0.4) else [parts]
            return [self.delimited(about.number, b"".join(each)) for each in halves]
        if self.sometimes():
            return [self.decoy(about), self.one(about, value)]
        return [self.one(about, value)] if value or self.sometimes(0.6) else []

    def choice(self, message, oneof):
        if not (name := message.WhichOneof(oneof.name)):
            return []
        others = [each for each in oneof.fields if each.name != name]
        decoys = [self.decoy(self.random.choice(others))] if self.sometimes() else []
        return [*decoys, self.one(message.DESCRIPTOR.fields_by_name[name], getattr(message, name))]

    def decoy(self, about):
        if about.message_type:
            return self.delimited(about.number, b"" if about.message_type.name == "TxnRequest" else field(1, b"b"))
        return self.one(about, b"zz" if about.type in (about.TYPE_BYTES, about.TYPE_STRING) else 1)

    def one(self, about, value):
        if about.message_type:
            return self.delimited(about.number, self(value))
        if isinstance(value, (bytes, str)):
            return self.delimited(about.number, value.encode() if isinstance(value, str) else value)
        if value is True:
            value = self.random.choice([1, 2, 1 << 40, -1])
        elif about.enum_type and self.sometimes():
            value += 1 << 32
        return self.number(about.number << 3) + self.number(value)

    def unknown(self):
        tag = self.random.choice(UNKNOWN_NUMBERS) << 3
        return self.random.choice([
            varint(tag) + varint(7), varint(tag | 1) + bytes(8), varint(tag | 5) + bytes(4), field(tag >> 3, b"?")])

    def delimited(self, number, payload):
        return self.number(number << 3 | 2) + self.number(len(payload)) + payload

    def number(self, value):
        return varint(value, self.random.randint(1, 2) if self.sometimes(0.1) else 0)
