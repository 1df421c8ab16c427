"""Every version of a `.snap` file with parts gives back its keys, and is followed by the newest version.

A fixture is the directory of a member with --snapshot-count=20 that got the keys 0 to 59, without its database.
"""

import contextlib
import subprocess

import pytest

from framework.backup.archives import put
from framework.clients.rpc import Client, message
from framework.members.servers import OURS, Server
from framework.migration.takeovers import FORMATS


def value(number):
    return b"%04d" % number * 25_000


def newest_version(server):
    return max(server.data.glob("d/member/snap/0*.snap")).read_bytes()[8]


@pytest.mark.parametrize("version", [2, 3])
def test_a_database_is_rebuilt_from_it_and_from_the_next_snapshot(version):
    with Server(OURS, "--snapshot-count=20") as server:
        subprocess.run(["tar", "-xzf", FORMATS / f"Snapshots/version-{version}.tar.gz", "-C", server.data], check=True)
        assert newest_version(server) == version
        for count in (60, 80):
            with contextlib.closing(Client(server.start().endpoint)) as client:
                for number in range(count):
                    assert client.kv("Range", message("RangeRequest")(key=b"%d" % number)).kvs[0].value == value(number)
                for number in range(count, count + 20):
                    put(client, b"%d" % number, value(number))
            server.logged("saved snapshot")
            server.stop()
            (server.data / "d/member/snap/db").unlink()
            assert newest_version(server) == 3 and not list(server.data.glob("d/member/snap/*.broken"))
