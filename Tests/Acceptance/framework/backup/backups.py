"""Backups that are streamed from a member, and the flags that restore one."""

import hashlib
import pathlib

from framework.clients.rpc import message

# More than gRPC's client and the sockets take without being read.
MEGABYTES = 60


def begin(client):
    """The call, and its first message."""
    parts = client.channel.unary_stream(
        "/etcdserverpb.Maintenance/Snapshot", request_serializer=lambda m: m.SerializeToString(),
        response_deserializer=message("SnapshotResponse").FromString)(message("SnapshotRequest")(), timeout=600)
    return parts, next(parts)


def complete(parts, first):
    content = first.blob + b"".join(part.blob for part in parts)
    assert len(content) == len(first.blob) + first.remaining_bytes + 32
    assert hashlib.sha256(content[:-32]).digest() == content[-32:]
    return content


def listed(server, pattern, read):
    """What `read` says of those of the server's entries in /proc that are still there."""
    found = []
    for path in pathlib.Path(f"/proc/{server.process.pid}").glob(pattern):
        try:
            found.append(read(path))
        except OSError:
            continue
    return found


def restore_flags(server):
    peer = f"http://127.0.0.1:{server.peer_port}"
    return ["--name", server.name, "--initial-cluster", f"{server.name}={peer}", "--initial-advertise-peer-urls", peer]
