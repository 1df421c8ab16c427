"""This server takes the URLs that etcd takes, and stores them as etcd does.

`URL_SEEDS=A..B` runs other seeds.
"""

import os
import random
import re
import subprocess

import pytest

from framework.clients.rpc import Client, message, outcome
from framework.members.servers import OURS, QUICK, REAL, Server, free_ports
from framework.migration.mixed import assert_all_serve, mixed, run

FIRST, LAST = map(int, os.environ.get("URL_SEEDS", "1..1").split(".."))
# Every host is of this machine or has a name that is none, because a member dials what it is given.
HOSTS = ["127.0.0.1", "localhost", "[::1]", "[127.0.0.1]", "[localhost]", "[::ffff:127.0.0.1]", "[::1%25lo]",
         "[::1%lo]", "[::1%25]", "[::1%25a%20b]", "[::1%25a%2Fb]", "[0:0:0:0:0:0:0:1]", "[0:0:0:0:0:0:0:0:1]", "[]",
         "[00001::]", "::1", "[::1", "::1]", "x[::1]", "[::1]x", "", "a..b", "a..é", "a..%C3%A9", "a..%41", "a..%25",
         "a..%", "a..<b>", "a.. b", "a..{b}", "a..b\\", "A..B", "[127.0.0.1%25lo]", "[::1%25l]o]"]
PARTS = [
    ["", "", "", " ", "\u00a0"],
    ["http://"] * 6
    + ["https://", "HTTP://", "unix://", "unix://", "unixs://", "unix:", "unix:/", "http:", "ftp://", ""],
    [""] * 12 + ["u@", "u:p@", "u:p:q@", "u@v@", "@", ":@", "u!%41@", "%zz@", "é@", "u v@"],
    ["127.0.0.1"] * 12 + HOSTS,
    [":PORT"] * 12 + ["", ":", ":0PORT", ":99999", ":99999999999999999999", ":+1", ":x", ":PORT:PORT", ":१"],
    [""] * 14 + ["/", "/a", "/a b", "/a%20b", "/a%", "/é", "/[a]*", "//a"],
    [""] * 14 + ["?", "?a=%zz", "??", "?a b", "#", "#a", "#a b", "#%", "#a#b", "?a#é", "\t", "\x7f"],
]


def draw(seed, count):
    chance = random.Random(seed)
    port = str(free_ports(1)[0])
    return ["".join(map(chance.choice, PARTS)).replace("PORT", port) for _ in range(count)]


def added(client, url):
    """The URLs that a learner gets, or the refusal."""
    def call(method, **fields):
        # etcd 3.5 responds to a change before its Raft knows that it is applied, and drops one that comes in between.
        client.unary("etcdserverpb.KV", "Put", message("PutRequest")(key=b"key"))
        return outcome(client.unary, "etcdserverpb.Cluster", method, message(f"{method}Request")(**fields))

    result = call("MemberAdd", peerURLs=[url], isLearner=True)
    if result[0] == "error":
        return result
    assert call("MemberRemove", ID=result[1].member.ID)[0] == "ok"
    return list(result[1].member.peerURLs)


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
def test_member_add_takes_and_stores_urls_as_etcd_does(seed):
    flags = ["--strict-reconfig-check=false", "--unsafe-no-fsync"]
    with Server(OURS, *flags) as ours, Server(REAL, *flags) as real:
        here, there = Client(ours.start().endpoint), Client(real.start().endpoint)
        results = {url: added(here, url) for url in draw(seed, 500)}
        stored = set()
        for url, result in results.items():
            # etcd cannot add the same URL again within the second in which it has removed it.
            if str(result) not in stored:
                assert result == added(there, url), url
            if isinstance(result, list):
                stored.add(str(result))
        assert 50 < len(stored) < len(results) - 50


def complaint(binary, url):
    """What is said of the flag. The one behind it ends every start before anything is opened."""
    done = subprocess.run([binary, f"--initial-advertise-peer-urls={url}", "--no-such-flag"], capture_output=True,
                          text=True, timeout=30, check=False)
    said = re.search(r"for flag -initial-advertise-peer-urls: (.*)", done.stdout + done.stderr)
    # Go tells more of what is wrong with an address, and shows passwords.
    return said and re.sub(r"(ParseAddr\(.*?\)): .*|//[^/]*@", r"\1", said[1])


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
def test_a_flag_is_refused_for_the_urls_and_in_the_words_of_etcd(seed):
    for url in draw(seed, 150):
        ours, real = complaint(OURS, url), complaint(REAL, url)
        # Debian builds etcd with an older rule of Go for two colons, which refuses them at a later step.
        assert ours == real or real and re.search(r'invalid port ":.*:', ours or ""), url


def test_no_url_gets_into_the_log_at_which_etcd_ends():
    port = free_ports(1)[0]
    with mixed(REAL, *QUICK, "--strict-reconfig-check=false", size=2) as cluster:
        ours = cluster.members[0]
        learner = run(ours, "member", "add", "x", "--learner", f"--peer-urls=http://127.0.0.1:{port}").split()[1]
        # Go reads the last one, but not the form in which it writes it.
        for urls in ([f"http://[127.0.0.1]:{port}"], ["nothing"], [], [f"http://[::1%25é]:{port}"]):
            for method, fields in [("MemberAdd", {}), ("MemberUpdate", {"ID": int(learner, 16)})]:
                request = message(f"{method}Request")(peerURLs=urls, **fields)
                result = outcome(ours.client().unary, "etcdserverpb.Cluster", method, request)
                assert result[1:] == ("INVALID_ARGUMENT", "etcdserver: given member URLs are invalid")
        assert_all_serve(cluster)


def test_founders_of_both_kinds_make_the_same_ids_of_an_odd_url():
    port = free_ports(1)[0]
    url = f"HTTP://u@127.0.0.1:0{port}?x"
    lists = []
    for binary in (OURS, REAL):
        flags = [f"--listen-peer-urls={url}", f"--initial-advertise-peer-urls={url}", f"--initial-cluster=m1={url}"]
        with Server(binary, *flags) as server:
            lists.append(run(server.start(), "member", "list").split(", ")[:4])
    assert lists[0] == lists[1]
