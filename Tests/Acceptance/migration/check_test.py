"""`etcd --check` says whether a start would work and changes nothing; a takeover makes its local checks by itself."""

import contextlib
import http.server
import json
import os
import re
import shutil
import subprocess
import threading

import pytest

from framework.clients.load import Writers
from framework.commands.checks import as_ours, assert_refused_untouched, check, files, wait_for_stored_version
from framework.faults.small_disks import leave_free, on_small_disk
from framework.host.name_service import NameService
from framework.members.clusters import Cluster, in_own_network
from framework.members.servers import ETCDCTL_3_4, QUICK, REAL, REAL_3_4, Server, free_ports
from framework.security.certificates import LOCAL, SecureCluster, make

POINTS = ["flags", "addresses", "certificates", "data directory", "disk space", "peers", "releases"]


def assert_wrong(server, flags, /, **expected):
    wrong, text = check(server, *flags)
    assert set(wrong) == {point.replace("_", " ") for point in expected}, text
    for point, reason in expected.items():
        assert reason in wrong[point.replace("_", " ")], text


def peer_pair(pair):
    return [f"--peer-cert-file={pair[0]}", f"--peer-key-file={pair[1]}"]


def test_a_cluster_of_etcd_is_checked_while_it_serves_and_is_taken_over_only_if_that_can_work(tmp_path):
    with SecureCluster(tmp_path, *QUICK, binary=REAL) as cluster:
        first, second, third = cluster.members
        wait_for_stored_version(first)
        wrong, text = check(first)
        assert not wrong and re.findall(r"^(.*): fine$", text, re.MULTILINE) == POINTS, text
        for fact in (f"m3 answers at {third.peer_url}", "m2 runs etcd 3.", "this member runs etcd 3.",
                     "safest releases to come from are 3.5.37, 3.6.18, 3.7.5"):
            assert fact in text
        # The certificate may have been made within this second.
        assert re.search("expires in (19|20) days", text)

        stranger = make(tmp_path, "stranger")
        foreign = make(tmp_path, "foreign", stranger, LOCAL)
        misnamed = make(tmp_path, "misnamed", cluster.authority, "IP:10.9.9.9")
        for_servers = make(tmp_path, "for-servers", cluster.authority, LOCAL, purpose="serverAuth")
        no_key = "--auth-token=jwt,sign-method=RS256,priv-key=/nowhere"
        assert_wrong(first, peer_pair(foreign), certificates="unknown authority", peers="Its log says why")
        assert_wrong(first, peer_pair(misnamed), certificates="valid for 10.9.9.9, not 127.0.0.1", peers="m2 at")
        assert_wrong(first, peer_pair(for_servers), certificates="incompatible key usage", peers="clientAuth")
        assert_wrong(first, [f"--peer-trusted-ca-file={stranger[0]}"], certificates="unknown authority",
                     peers="--peer-trusted-ca-file")
        assert_wrong(first, [f"--cert-file={misnamed[0]}", f"--key-file={misnamed[1]}"], certificates="not 127.0.0.1")
        assert_wrong(first, [f"--cert-file={foreign[0]}", f"--key-file={foreign[1]}"])
        assert_wrong(first, ["--key-file=/nowhere"], certificates="--key-file: open /nowhere", peers="cannot be asked",
                     releases="not known")
        assert_wrong(first, [no_key], flags="--auth-token: cannot read /nowhere")
        assert_wrong(first, ["--audit-log=/nowhere/audit"], flags="--audit-log: cannot write")
        assert_wrong(first, ["--listen-client-urls=https://192.0.2.1:2379"], addresses="an address of this machine")
        assert_wrong(first, [f"--data-dir={tmp_path / 'typo'}"], data_directory="not from this directory")
        assert not (tmp_path / "typo").exists()

        first.stop()
        before = files(first.data / "d")
        assert_wrong(first, [])
        assert files(first.data / "d") == before
        assert_refused_untouched(first, [no_key], "--auth-token: cannot read")
        assert_refused_untouched(first, peer_pair(foreign), "could not reach this one")

        # Its own file does not have its authority, but those of the others do.
        for each in (second, third):
            each.stop()
            each.trust(cluster.authority, stranger)
        assert_wrong(first, [], peers="connection refused")
        for each in (second, third):
            each.start(wait=False)
        second.wait_until_healthy()
        third.wait_until_healthy()
        assert_wrong(first, peer_pair(foreign))
        as_ours(first, *peer_pair(foreign)).start()
        assert "unknown authority" in first.logged('"point":"certificates"')[-1]

        assert "of this server" in check(first)[1]
        wrong, text = check(second)
        assert not wrong and "m1 runs this server" in text, text


def test_a_member_that_is_alone_is_taken_over_whatever_its_peer_certificate_is(tmp_path):
    with SecureCluster(tmp_path, *QUICK, binary=REAL, size=1) as cluster:
        [member] = cluster.members
        member.stop()
        flags = peer_pair(make(tmp_path, "foreign", names="IP:10.9.9.9"))
        assert_wrong(member, flags, certificates="not 127.0.0.1")
        assert as_ours(member, *flags).start().logged("found before the takeover")


@pytest.mark.parametrize("real", [REAL, REAL_3_4], ids=["judge", "3.4"])
def test_writes_of_the_running_etcd_are_not_taken_for_damage(real):
    with Server(real, "--snapshot-count=50", *QUICK).start() as server, Writers([server], timeout=10) as writers:
        for _ in range(5):
            assert_wrong(server, [])
        assert writers.acknowledged


def test_what_forbids_a_takeover_is_found_in_the_data_directory(tmp_path):
    with on_small_disk(tmp_path, 200, "--enable-v2", *QUICK, binary=REAL_3_4) as server:
        def v2(*words):
            subprocess.run([ETCDCTL_3_4, f"--endpoints=http://{server.endpoint}", *words], env={"ETCDCTL_API": "2"},
                           check=True, capture_output=True)

        server.start()
        server.flags = list(QUICK)
        assert server.etcdctl("put", "key", stdin="v" * 1_000_000)[0] == 0
        v2("set", "/old", "value")
        assert_wrong(server, [], data_directory="v2 API, which this server does not have: /old")
        server.stop()
        assert_refused_untouched(server, [], "v2 API")
        server.flags.append("--enable-v2")
        server.start().flags.pop()
        v2("rm", "/old")
        server.stop()
        assert_wrong(server, [])
        leave_free(server, 1.5)
        assert_wrong(server, [], disk_space="a start needs 3 MB of free space")
        leave_free(server, 10)
        with (server.data / "d/member/snap/db").open("r+b") as database:
            database.seek(8192)
            database.write(bytes(os.fstat(database.fileno()).st_size - 8192))
        assert_wrong(server, [], data_directory="member/snap/db")
        shutil.rmtree(server.data / "d/member/wal")
        assert_wrong(server, [], data_directory="member/snap/db")


def test_a_first_start_is_checked_from_flags_variables_or_a_file_and_nothing_is_made(tmp_path):
    data, log = tmp_path / "a/b", tmp_path / "log"
    client, peer = (f"https://127.0.0.1:{port}" for port in free_ports(2))
    settings = {"name": "a", "data-dir": str(data), "listen-client-urls": client, "advertise-client-urls": client,
                "listen-peer-urls": peer, "initial-advertise-peer-urls": peer}
    flags = [f"--{name}={value}" for name, value in settings.items()] + ["--auto-tls", "--peer-auto-tls"]
    (tmp_path / "etcd.yml").write_text(json.dumps(settings))
    before = files(tmp_path)
    wrong, text = check(None, *flags, f"--log-outputs={log}", environment={"ETCD_DATADIR": "x"})
    assert not wrong and "founds a new, empty cluster" in text and "ETCD_DATADIR" in text, text
    absent = f"--initial-cluster=a={peer},b=https://127.0.0.1:{free_ports(1)[0]}"
    assert_wrong(None, [*flags, absent])
    assert_wrong(None, [*flags, absent, "--initial-cluster-state=existing"], peers="connection refused")
    assert_wrong(None, [*flags, f"--initial-cluster=other={peer}"], flags="couldn't find local name")
    assert_wrong(None, ["--no-such-flag"], flags="flag provided but not defined")
    assert "--heartbeat-interval" in check(None, environment={"ETCD_HEARTBEAT_INTERVAL": "900"})[0]["flags"]
    assert "must be provided" in check(None, "--config-file", tmp_path / "etcd.yml")[0]["certificates"]
    assert files(tmp_path) == before


def test_a_release_that_may_not_be_mixed_and_a_removed_member_are_problems():
    class Old(http.server.BaseHTTPRequestHandler):
        versions = b'{"etcdserver":"3.0.17","etcdcluster":"3.0.0"}'

        def do_GET(self):
            self.send_response(200)
            self.end_headers()
            self.wfile.write(self.versions)

    with Cluster(*QUICK, "--strict-reconfig-check=false", binary=REAL_3_4, size=2) as cluster:
        first, second = cluster.members
        assert "warning: etcd 3.4.23 differs from this server" in check(first)[1]
        shutil.copytree(first.data / "d/member", first.data / "earlier/member", ignore=shutil.ignore_patterns("*.tmp"))
        assert second.etcdctl("member", "remove", f"{first.status().header.member_id:x}")[0] == 0
        first.process.wait(timeout=30)
        earlier = [f"--data-dir={first.data / 'earlier'}"]
        assert_wrong(first, earlier, peers="does not know member")
        assert_refused_untouched(first, earlier, "does not know member")
        assert "permanently removed" in check(first)[0]["data directory"]
        second.kill()
        with http.server.HTTPServer(("127.0.0.1", second.peer_port), Old) as old, contextlib.ExitStack() as stack:
            threading.Thread(target=old.serve_forever, args=(0.01,), daemon=True).start()
            stack.callback(old.shutdown)
            assert_wrong(first, earlier, releases="m2 runs etcd 3.0.17, which cannot be in one cluster")
            assert_refused_untouched(first, earlier, "m2 runs etcd 3.0.17, which cannot be in one cluster")
            Old.versions = b'{"etcdserver":"3.8.0","etcdcluster":"3.8.0"}'
            assert_wrong(first, earlier, releases="Run `etcdctl downgrade enable 3.7`")


@in_own_network
def test_peers_whose_names_end_with_a_dot_are_checked_and_reached(tmp_path):
    names = NameService(tmp_path)
    names.hosts("127.0.0.1 m1.example.test\n")
    cluster = SecureCluster(tmp_path, *QUICK, size=2)
    first, second = cluster.members
    second.binary = REAL
    urls = {each: f"https://{each.name}.example.test.:{each.peer_port}" for each in cluster.members}
    cluster.initial = ",".join(f"{each.name}={url}" for each, url in urls.items())
    for each, url in urls.items():
        each.prefix = names.prefix
        pair = make(tmp_path, each.name, cluster.authority, f"DNS:{each.name}.example.test")
        each.flags += [f"--initial-advertise-peer-urls={url}", *peer_pair(pair)]
    assert f"{urls[second]} is not known" in check(first, prefix=names.prefix)[0]["addresses"]
    names.host("m2.example.test", "127.0.0.1")
    with cluster:
        wrong, text = check(first, prefix=names.prefix)
        assert not wrong and f"m2 answers at {urls[second]}" in text, text
