"""What the kernel holds for a member at its client port."""

import pathlib

ESTABLISHED, LISTENING = "01", "0A"


def queued(server, state):
    rows = [line.split() for line in pathlib.Path("/proc/net/tcp").read_text().splitlines()[1:]]
    port = f":{server.client_port:04X}"
    return sum(int(row[4].split(":")[1], 16) for row in rows if row[1].endswith(port) and row[3] == state)


def unread_bytes(server):
    return queued(server, ESTABLISHED)


def unaccepted_connections(server):
    return queued(server, LISTENING)
