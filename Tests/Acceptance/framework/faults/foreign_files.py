"""Gives a member the files of another history."""

import subprocess

from framework.clients.rpc import Client
from framework.faults.damage import PUT


def put_foreign(server, count):
    client = Client(server.endpoint)
    for number in range(count):
        client.kv("Put", PUT(key=b"foreign%d" % number))
    client.close()


def check(server):
    done = subprocess.run([*server.command(), "--check"], capture_output=True, text=True, check=False)
    return done.returncode, done.stdout
