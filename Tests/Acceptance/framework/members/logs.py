"""Finds messages in the log of a server."""

import json
import time


def lines(member):
    """The lines of a member's log; what is no JSON is not its own."""
    return [json.loads(line) for line in member.log_text().split("\n")[:-1] if line.startswith("{")]


def find(member, text, **fields):
    """The lines whose message holds `text`, with these fields (`_` for `-`)."""
    wanted = {name.replace("_", "-"): value for name, value in fields.items()}
    return [line for line in lines(member) if text in line["msg"] and wanted.items() <= line.items()]


def wait_for(member, text, seconds=15, **fields):
    deadline = time.monotonic() + seconds
    while not (found := find(member, text, **fields)):
        assert time.monotonic() < deadline, f"{member.name} does not tell: {text} {fields}"
        time.sleep(0.1)
    return found


def rejections(server):
    """Errors of connections that were refused, as the log has them; each names who it was."""
    lines = [json.loads(line) for line in server.log_text().splitlines() if "rejected connection" in line]
    assert all(line["remote-addr"].startswith("127.0.0.1:") for line in lines)
    return [line["error"] for line in lines]
