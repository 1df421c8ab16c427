"""The rules for browsers lock no program out, and each refusal names a flag that lets its sender in."""

import http.client
import json
import re
import shlex

import pytest

from framework.commands.doctor import findings
from framework.members.servers import OURS, Server
from framework.security.certificates import LOCAL, SecureServer, make

REFUSED = "refused an HTTP request"


def ask(server, method="POST", path="/v3/maintenance/status", **headers):
    link = http.client.HTTPConnection("127.0.0.1", server.client_port, timeout=20)
    link.request(method, path, "{}" if method == "POST" else None, headers)
    answer = link.getresponse()
    return answer.status, answer.read().decode(), answer.headers


def follow(server, advice):
    server.stop()
    server.flags += shlex.split(re.search(r"Start etcd with (\S+) to allow", advice)[1])
    server.start()


@pytest.mark.parametrize("protocol", ["--http1.1", "--http2"])
def test_the_whitelist_does_not_hold_under_tls(tmp_path, protocol):
    authority = make(tmp_path, "ca")
    with SecureServer(authority, make(tmp_path, "own", authority, LOCAL), "--host-whitelist=a.test") as server:
        server.start()
        for path, *more in [["/health"], ["/metrics"], ["/v3/maintenance/status", "--data", "{}"]]:
            done = server.curl(protocol, "--fail", "-H", "Host: b.test", f"https://{server.endpoint}{path}", *more)
            assert done.returncode == 0, done.stderr


def test_the_name_of_a_proxy_in_the_whitelist_locks_no_probe_out():
    with Server(OURS, "--enable-ui") as server:
        server.flags.append(f"--advertise-client-urls=http://{server.endpoint},http://own.test:{server.client_port}")
        status, advice, _ = ask(server.start(), "GET", "/ui/", Host="proxy.test")
        assert status == 421
        follow(server, advice)
        assert ask(server, "GET", "/ui/", Host="proxy.test")[0] == 200
        for host in (server.endpoint, "[::1]:1", "localhost", "OWN.test:1", "Proxy.test", ""):
            assert [ask(server, "GET", "/health", Host=host)[0], ask(server, Host=host)[0]] == [200, 200]
        assert not [each for each in findings(server.endpoint) if "421" in each["text"]]
        status, advice, _ = ask(server, Host="other.test")
        assert status == 421 and "CVE-2018-5702" in advice and "keep what the flag has" in advice
        assert "proxy.test" not in advice


@pytest.mark.parametrize("origin", [
    "null", "chrome-extension://abcdefgh", "moz-extension://5b1c-77", "file://", "tauri://localhost",
    "https://app.test", "http://app.test", "http://app.test:8080", "http://[::1]"])
@pytest.mark.slow(keep=4)
def test_the_flag_in_the_log_lets_a_page_in(origin):
    with Server(OURS) as server:
        assert ask(server.start(), "OPTIONS", Origin=origin)[0] == 403
        follow(server, json.loads(server.logged(REFUSED)[0])["next"])
        for method in ("OPTIONS", "POST"):
            status, _, headers = ask(server, method, Origin=origin)
            assert (status, headers["Access-Control-Allow-Origin"]) == (200, origin)
        assert ask(server, Origin="https://other.test")[0] == 403
        assert ("lets every page" in server.log_text()) == (origin == "null")


def test_refusals_are_logged_at_a_bounded_rate():
    with Server(OURS) as server:
        server.start()
        assert {ask(server, Origin=f"https://{each}.test")[0] for each in range(200)} == {403}
        server.stop()
        assert 0 < server.log_text().count(REFUSED) <= 50
