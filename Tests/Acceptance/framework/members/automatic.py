"""Clusters that run with --initial-cluster-state=auto, with and without --members-file."""

import contextlib
import json
import shutil
import urllib.request

from framework.clients.rpc import message
from framework.members.clusters import Cluster, Member
from framework.members.servers import eventually
from framework.migration.moving import insist

FOUNDED = "a cluster is founded"


class AutomaticMember(Member):
    def __init__(self, cluster, name):
        super().__init__(cluster, name)
        self.state = "auto"

    def wipe(self):
        """Kills it, and takes its volume and its log."""
        self.kill()
        shutil.rmtree(self.data)
        self.log_path.unlink()


class AutomaticCluster(Cluster):
    member_class = AutomaticMember


class ListedMember(AutomaticMember):
    def command(self):
        command = super().command()
        place = command.index("--initial-cluster")
        command[place:place + 2] = [f"--members-file={self.data}.members"]
        return command

    def start_after_removal(self):
        """It exits if the others answer too late, so it is started again as by a supervisor."""
        def waits():
            if not self.is_running:
                self.start(wait=False).process.expect(1)
            return "the member was removed, and waits" in self.log_text()

        eventually(waits, seconds=60)

    def lists(self, members):
        draft = self.data.with_suffix(".draft")
        draft.write_text("# the members\n" + "".join(f"{each.name}={each.peer_url}\n" for each in members))
        draft.rename(self.data.with_suffix(".members"))


class ListedCluster(Cluster):
    member_class = ListedMember

    def resize(self, members):
        """Gives all members this list, starts those on it, and waits until they are the voters."""
        for each in self.members:
            each.lists(members)
        start(members)
        names = {each.name for each in members}
        for each in members:
            eventually(lambda each=each: set(voters(each)) == names, seconds=60)


@contextlib.contextmanager
def unstarted(cluster):
    with contextlib.ExitStack() as stack:
        yield stack.push(cluster)


def start(members):
    """Starts those that do not run, and waits for all."""
    for each in members:
        if not each.is_running:
            each.start(wait=False)
    for each in members:
        each.wait_until_healthy()


def voters(member):
    """The ids by name, as this member knows them."""
    with urllib.request.urlopen(member.peer_url + "/members", timeout=20) as answer:
        return {each.get("name"): each["id"] for each in json.load(answer) if not each.get("isLearner")}


def told_origin(member):
    request = urllib.request.Request(member.peer_url + "/members", headers={"X-Report": "plain"})
    with urllib.request.urlopen(request, timeout=20) as response:
        return int(response.headers.get("X-Cluster-Origin", "0"), 16)


def put(member, value):
    with contextlib.closing(member.client()) as client:
        return insist(lambda: client.kv("Put", message("PutRequest")(key=b"k", value=value))).header.revision


def values(member):
    with contextlib.closing(member.client()) as client:
        return [each.value for each in insist(lambda: client.kv("Range", message("RangeRequest")(key=b"k"))).kvs]
