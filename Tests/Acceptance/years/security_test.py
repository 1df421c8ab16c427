"""Years of handshakes, logins and new certificates leave nothing behind."""

import functools

import pytest

from framework.clients.rpc import message
from framework.members.servers import eventually
from framework.security.certificates import make
from framework.years.ageing import AgeingCluster
from framework.years.calls import call, in_batches
from framework.years.rounds import assert_level
from framework.years.work import connect

TOKEN_SECONDS = 300


def test_handshakes(tmp_path):
    with AgeingCluster(tmp_path, size=1, tls=True) as cluster:
        assert_level(cluster, functools.partial(connect, cluster.members[0]), short=20, full=200)


@pytest.mark.parametrize("tokens", ["simple", "jwt"])
def test_logins(tmp_path, tokens):
    public, private = make(tmp_path, "tokens")
    option = "simple" if tokens == "simple" else f"jwt,pub-key={public},priv-key={private},sign-method=ES256"
    with AgeingCluster(tmp_path, f"--auth-token={option}", "--bcrypt-cost=4", size=1, tls=True) as cluster:
        # The calls without a token are those of the user whom the client's certificate names.
        for line in ("user add root:secret", "user add --no-password client", "role add root",
                     "user grant-role root root", "user grant-role client root", "auth enable"):
            assert cluster.members[0].etcdctl(*line.split())[0] == 0, line

        def log_in(times):
            root = {"name": "root", "password": "secret"}
            for each in in_batches(call(cluster.client, "Auth", "Authenticate", **root) for _ in range(times)):
                cluster.client.kv("Range", message("RangeRequest")(key=b"k"), metadata=[("token", each.token)])

        def log_in_and_expire(times):
            log_in(times - 1)
            cluster.let_pass(TOKEN_SECONDS + 1)
            # A member drops the expired tokens at the next login.
            log_in(1)

        assert_level(cluster, log_in_and_expire, short=20, full=100)


def test_changes_of_certificates(tmp_path):
    with AgeingCluster(tmp_path, size=1, tls=True) as cluster:
        member = cluster.members[0]

        def renewals():
            return member.log_text().count("certificates were renewed")

        def renew(times):
            for _ in range(times):
                before = renewals()
                member.renew(cluster.cluster.authority)
                eventually(lambda before=before: renewals() > before)
                connect(member, 1)

        assert_level(cluster, renew, short=1, full=20)
