"""Every command of our etcdctl beside the judge's and that of etcd 3.4.

Each tool takes the same steps on a server of its own, once on our daemon and once on a real etcd: output, errors and
exit status must be the same. Ours is the tool of etcd 3.7. Where an older one has other words, the step names the
reason (`DIFFERS`) and says what ours prints.
"""

import os
import re
import subprocess

import pytest

from framework.commands.etcdctl_steps import DIFFERS, SCRIPTS, STEPS
from framework.clients.rpc import Client, message
from framework.members.servers import ETCDCTL, ETCDCTL_3_4, OURS, REAL, REAL_3_4, Server
from framework.commands.tools import PROGRAMS

SERVERS = {"ours": OURS, "judge": REAL, "3.4": REAL_3_4}
TOOLS = {"judge": ETCDCTL, "3.4": ETCDCTL_3_4}
each_pair = pytest.mark.parametrize(
    "kind, name", [("ours", "judge"), ("judge", "judge"), ("ours", "3.4"), ("3.4", "3.4")])


class Session:
    """One tool on a server of its own. `{lease}` and `{member}` in a line are those it was told of last."""

    def __init__(self, tool, server):
        self.tool = tool
        self.server = server
        self.known = {"endpoint": server.endpoint, "folder": str(server.data)}

    def run(self, line, stdin):
        words = [word.format(**self.known) for word in line.split(" ")] if line else []
        done = subprocess.run(
            [self.tool, "--endpoints", self.server.endpoint, *words], input=stdin.encode(), capture_output=True,
            timeout=60, env={"PATH": os.environ["PATH"], "ETCDCTL_API": "3"})
        output = done.stdout.decode(errors="backslashreplace")
        for name, pattern in {"lease": r"lease (\w{16}) granted", "member": r"Member +(\w+) added"}.items():
            found = re.search(pattern, output)
            if found:
                self.known[name] = found.group(1)
        return done.returncode, self.plain(output), self.plain(done.stderr.decode(errors="backslashreplace"))

    def begin(self, script):
        """Begins lines of a shell."""
        folder = self.server.data / f"script{len(list(self.server.data.iterdir()))}"
        folder.mkdir()
        return subprocess.Popen(
            ["bash", "-c", script], stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, env={
                "PATH": os.environ["PATH"], "ETCDCTL_API": "3", "T": self.tool, "EP": self.server.endpoint,
                "E": f"{self.tool} --endpoints={self.server.endpoint}", "D": str(folder)})

    def finish(self, process):
        answers = process.communicate(timeout=60)
        # 3.4 begins this one with a large letter.
        return [self.plain(each.decode(errors="backslashreplace")).replace("Error reading", "error reading")
                for each in answers]

    def plain(self, text):
        """The text without what no two runs have in common."""
        text = re.sub(r'^(\{"level"|.* W \|).*\n', "", text, flags=re.M)
        text = text.replace(self.server.endpoint, "ENDPOINT").replace(f":{self.server.peer_port}", ":PEER")
        text = text.replace(str(self.server.data), "FOLDER")
        text = re.sub(r"\b([0-9a-f]{12,16}|\d{12,20})\b", "ID", text)
        text = re.sub(r" +ID\b", " ID", text)  # a short id is padded
        text = re.sub(r"\b(\d+m)?\d+(\.\d+)?[mµ]?s\b", "T", text)
        text = re.sub(r"\d+(\.\d+)? [kMG]?B\b", "SIZE", text)
        text = re.sub(r'"(raft_term|raftTerm|raftIndex|dbSize|dbSizeInUse|raftAppliedIndex|hash)":\d+', r'"\1":N', text)
        text = re.sub(r'("(RaftTerm|RaftIndex|RaftAppliedIndex|DBSize|DBSizeInUse|Hash|TTL)" : )\d+', r"\1N", text)
        text = re.sub(r'"ttl":[1-9]\d*,"granted', '"ttl":N,"granted', text)
        text = re.sub(r"remaining\(T\)", "remaining(S)", text)
        text = re.sub(r"^Server version \S+\n", "", text, flags=re.M)  # of a snapshot, where the server tells it
        text = re.sub(r"AuthRevision: \d+", "AuthRevision: N", text)
        return re.sub(r"([─-]|  )+", lambda found: found.group()[0], text)


def pieces(answer):
    """The answer without the order of members, which is that of their random numbers."""
    status, output, errors = answer
    return status, sorted(re.split(r"[\n,\[\]\"]+", output)), errors


@each_pair
@pytest.mark.slow(keep=1)
def test_every_command_says_what_that_of_etcd_says(kind, name):
    with Server(SERVERS[kind]) as first, Server(SERVERS[kind]) as second:
        ours = Session(str(PROGRAMS / "etcdctl"), first.start())
        theirs = Session(TOOLS[name], second.start())
        wrong = []
        for step in STEPS:
            mine, other = ours.run(step.line, step.stdin), theirs.run(step.line, step.stdin)
            if kind == "3.4" and "code = Unimplemented" in mine[2]:
                continue  # a call that came after 3.4
            reason = step.differs.get(name, step.differs.get("all"))
            if reason is None:
                expected = other
            else:
                assert reason in DIFFERS, reason
                if mine == other and not step.prints:
                    continue
                expected = (step.status, step.prints if step.prints is not None else mine[1], mine[2])
            if pieces(mine) != pieces(expected):
                wrong.append(f"etcdctl {step.line}\n  ours: {mine}\n  want: {expected}")
        assert not wrong, "\n".join(wrong)


@pytest.mark.timed
@each_pair
@pytest.mark.slow(keep=1)
def test_what_takes_a_shell_goes_as_with_that_of_etcd(kind, name):
    with Server(SERVERS[kind]) as first, Server(SERVERS[kind]) as second:
        sessions = [Session(str(PROGRAMS / "etcdctl"), first.start()), Session(TOOLS[name], second.start())]
        running = [[session.begin(script) for session in sessions] for script in SCRIPTS]
        wrong = []
        for script, pair in zip(SCRIPTS, running):
            mine, other = (session.finish(process) for session, process in zip(sessions, pair))
            if mine != other:
                wrong.append(f"{script}\n  ours: {mine}\n  want: {other}")
        assert not wrong, "\n".join(wrong)


@pytest.mark.parametrize("kind", SERVERS)
@pytest.mark.slow(keep=1)
def test_a_backup_of_many_messages_arrives_whole(kind, tmp_path):
    with Server(SERVERS[kind]) as server:
        client = Client(server.start().endpoint)
        for number in range(100):
            client.kv("Put", message("PutRequest")(key=b"%d" % number, value=bytes([number]) * 1_000_000))
        client.close()
        for _ in range(3):
            done = subprocess.run(
                [PROGRAMS / "etcdctl", "--endpoints", server.endpoint, "snapshot", "save", tmp_path / "s"],
                capture_output=True, text=True)
            assert done.returncode == 0, done.stderr
