"""A team keeps its configuration in git, and two jobs apply it: one prints the plan, and the next writes it."""

import json
import os
import subprocess

import pytest

from framework.backup.undoing import started
from framework.commands.tools import PROGRAMS
from framework.members.servers import OURS, REAL, eventually

SECRET = "hunter2-is-secret"
ACCOUNTS = [
    "user add root:secret", "user grant-role root root",
    "user add plan:pw", "role add plan", "role grant-permission plan read /prod/ --prefix", "user grant-role plan plan",
    "user add ship:pw", "role add ship", "role grant-permission ship readwrite /prod/ --prefix",
    "user grant-role ship ship", "auth enable"]
FIRST = """\
prefix: /prod/
ignore:
  - '*/password'
  - vault/
keys:
  api/db: db-1
  api/timeout: '5'
  web/color: '#ff0000'
...
"""


class Team:
    def __init__(self, store, folder):
        self.folder, self.log = folder, ""
        self.environment = {
            "PATH": f"{PROGRAMS}:{os.environ['PATH']}", "ETCDCTL_ENDPOINTS": store.server.endpoint, "HOME": str(folder),
            "ETCDCTL_COMMAND_TIMEOUT": "60s", "ETCDCTL_DIAL_TIMEOUT": "15s"}
        self.run("git init -q && git config user.name team && git config user.email team@example.org")

    def run(self, line, user="ship:pw", status=0):
        done = subprocess.run(
            ["bash", "-ec", line], cwd=self.folder, env={**self.environment, "ETCDCTL_USER": user},
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
        assert done.returncode == status, done.stdout + done.stderr
        self.log += done.stdout + done.stderr
        return done.stdout + done.stderr

    def commit(self, text):
        (self.folder / "the prod.yaml").write_text(text)
        self.run("git add -A && git commit -qm change")

    def plan(self):
        """The command for the next job."""
        printed = self.run("etcdctl import 'the prod.yaml' --delete", user="plan:pw")
        return printed.partition("to apply exactly this plan: ")[2].splitlines()[0]

    def get(self, key):
        return self.run(f"etcdctl get /prod/{key} --print-value-only").strip()


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_a_week(binary, tmp_path):
    audit = tmp_path / "audit"
    (tmp_path / "repository").mkdir()
    with started(binary, "--bcrypt-cost=4", *[f"--audit-log={audit}"] * (binary == OURS)) as store:
        for key in b"/prod/api/password", b"/prod/vault/token", b"/prod-eu/api/db":
            store.put(key, SECRET.encode())
        for step in ACCOUNTS:
            store.run(*step.split())
        team = Team(store, tmp_path / "repository")
        team.commit(FIRST)
        team.run(team.plan())
        assert team.run("etcdctl diff 'the prod.yaml'", user="plan:pw") == ""

        # A failover comes between the review and its job. The plan did not write that key, but has seen it.
        team.commit(FIRST.replace("'5'", "'10'"))
        reviewed = team.plan()
        team.run("etcdctl put /prod/api/db db-2")
        assert 'has written "/prod/api/db"' in team.run(reviewed, status=1)
        assert (team.get("api/db"), team.get("api/timeout")) == ("db-2", "5")

        # The drift goes into git, and neither password does.
        assert "- api/db: db-2" in team.run("etcdctl diff 'the prod.yaml'", status=1)
        team.run("etcdctl export --like 'the prod.yaml' >../new.yaml")
        assert (tmp_path / "new.yaml").read_text() == FIRST.replace("db-1", "db-2")
        second = FIRST.replace("db-1", "db-2").replace("'5'", "'10'").replace("  web/color: '#ff0000'\n", "")
        team.commit(second)
        reviewed = team.plan()

        # Neither another file, nor another prefix or flag, passes for the reviewed one.
        team.commit(second.replace("'10'", "'1000'"))
        assert "the file, the prefix" in team.run(reviewed, status=1)
        team.run("git revert --no-edit HEAD")
        team.run(reviewed.replace("--delete ", ""), status=1)

        # Other keys and a compaction do not outdate it.
        team.run(f"etcdctl put /prod/api/password {SECRET}2")
        team.run("etcdctl compact $(etcdctl put /other 1 -w json | jq .header.revision)", user="root:secret")
        team.run(reviewed)
        assert (team.get("api/timeout"), team.get("web/color")) == ("10", "")

        # A secret that the file does not know is drift, and is to be deleted, but stays out of the log.
        team.run(f"etcdctl put /prod/web/key {SECRET}")
        for form in "simple", "json":
            team.run(f"etcdctl diff 'the prod.yaml' -w {form}", status=1)
            team.run(f"etcdctl diff 'the prod.yaml' etcd:/prod/ -w {form}", status=1)
            team.run(f"etcdctl import 'the prod.yaml' --delete -w {form}")
        assert "- web/key: # not shown" in team.log and "delete  /prod/web/key" in team.log
        assert SECRET not in team.log and "aHVudGVyMi1pcy1zZWNyZXQ" not in team.log
        assert SECRET in team.run("etcdctl diff 'the prod.yaml' --show-secrets", status=1)
        assert SECRET in team.run("etcdctl import 'the prod.yaml' --delete --show-secrets")

        # The rollback is a commit too.
        team.commit(FIRST.replace("db-1", "db-2"))
        team.run(json.loads(team.run("etcdctl import 'the prod.yaml' --delete -w json 2>/dev/null"))["apply"])
        assert [team.get(each) for each in ("api/timeout", "web/color", "web/key")] == ["5", "#ff0000", ""]
        assert (team.get("api/password"), team.get("vault/token")) == (SECRET + "2", SECRET)
        assert SECRET in team.run("etcdctl get /prod-eu/api/db", user="root:secret")
        if binary == OURS:
            team.run("etcdctl put /last 1", user="root:secret")
            eventually(lambda: "/last" in audit.read_text())
            assert "PermissionDenied" not in audit.read_text()
