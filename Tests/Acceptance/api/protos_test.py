"""Our .proto files beside the descriptors a real etcd carries in its program: nothing missing, nothing different.

Go programs keep the descriptor of every .proto file they were built from, gzipped until etcd 3.6. What
releases after the judge added is ours alone, so the comparison is one of subsets.
"""

import contextlib
import pathlib
import re
import subprocess
import tempfile
import zlib

from google.protobuf.descriptor_pb2 import FileDescriptorProto, FileDescriptorSet
from google.protobuf.internal.decoder import _DecodeVarint
from google.protobuf.message import DecodeError

from framework.members.servers import REAL, REPOSITORY

PROTOS = REPOSITORY / "Sources/Support/EtcdAPI/Protos"
BY_HAND = {"etcdserverpb.Metadata"}  # Journal writes it without generated code.


def embedded(program):
    """The descriptors found in a Go program."""
    data = pathlib.Path(program).read_bytes()
    position = data.find(b"\x1f\x8b\x08")
    while position >= 0:
        try:
            text = zlib.decompressobj(wbits=31).decompress(data[position:position + (1 << 20)])
            yield FileDescriptorProto.FromString(text)
        except (zlib.error, DecodeError):
            pass
        position = data.find(b"\x1f\x8b\x08", position + 1)
    # A plain one begins with the name of its file and its package, and nothing marks its end.
    for found in re.finditer(rb"\n.[\w/]+\.proto\x12.\w+pb", data, re.DOTALL):
        with contextlib.suppress(DecodeError):
            yield FileDescriptorProto.FromString(data[found.start():end_of_fields(data, found.start())])


def end_of_fields(data, position):
    """The end of the fields with a length that follow each other from there on, as long as their numbers rise."""
    tag = 0
    while tag <= data[position] < 128 and data[position] & 7 == 2:
        tag = data[position]
        size, position = _DecodeVarint(data, position + 1)
        position += size
        if tag == FileDescriptorProto.SYNTAX_FIELD_NUMBER << 3 | 2:
            break
    return position


def ours():
    with tempfile.NamedTemporaryFile() as output:
        files = sorted(str(path) for path in PROTOS.glob("*.proto"))
        subprocess.run(["protoc", f"-I{PROTOS}", f"--descriptor_set_out={output.name}", *files], check=True)
        return list(FileDescriptorSet.FromString(output.read()).file)


def facts(files):
    """Full name of every message, enumeration and service: the set of what it declares."""
    table = {}

    def add_message(prefix, message):
        name = f"{prefix}.{message.name}"
        table[name] = {
            (field.number, field.name, field.type, field.label, field.type_name, field.HasField("oneof_index"))
            for field in message.field}
        for nested in message.nested_type:
            add_message(name, nested)
        for enumeration in message.enum_type:
            table[f"{name}.{enumeration.name}"] = {(value.number, value.name) for value in enumeration.value}

    for file in files:
        for message in file.message_type:
            add_message(file.package, message)
        for enumeration in file.enum_type:
            table[f"{file.package}.{enumeration.name}"] = {(v.number, v.name) for v in enumeration.value}
        for service in file.service:
            table[f"{file.package}.{service.name}"] = {
                (m.name, m.input_type, m.output_type, m.client_streaming, m.server_streaming) for m in service.method}
    return table


def test_the_protos_hold_all_that_a_real_etcd_knows():
    mine = ours()
    packages = {file.package for file in mine}
    expected = facts(file for file in embedded(REAL) if file.package in packages)
    assert len(expected) >= 100, f"{REAL} carries no descriptors"
    actual = facts(mine)
    assert set(expected) - BY_HAND <= set(actual)
    differences = {name: expected[name] - actual[name] for name in actual.keys() & expected.keys()}
    assert {name: missing for name, missing in differences.items() if missing} == {}
