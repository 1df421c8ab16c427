"""Rows of docs/operating/disaster.md, from the disaster to three healthy members, with the commands of the pages."""

import re

import pytest

from framework.pages import MACHINES, PLACES, blocks, run_on_machines
from framework.rights import needs_namespaces
from framework.servers import REPOSITORY

PAGE = REPOSITORY / "docs/operating/disaster.md"
HELPERS = r"""
crash() {
  pid=$(cat "$1/pid")
  rm "$1/pid"
  kill -9 "$pid"
  while kill -0 "$pid" 2>/dev/null; do sleep 0.05; done
}
lose() { for each; do crash "$each"; rm -r "/var/lib/etcd/$each.etcd"; done; }
is_whole() {
  until etcdctl doctor >report && grep '^3 members' report && ! etcdctl member list | grep 'true$'; do sleep 0.1; done
  for number in 11 12 13; do
    [ "$(ETCDCTL_ENDPOINTS=10.0.0.$number:2379 etcdctl get '' --prefix --keys-only | xargs)" = "$1" ]
  done
}
"""
AUTO = "sed -i 's/STATE=.*/STATE=auto/' /usr/share/doc/*/three-nodes/*\n"
MEMBERS_FILE = AUTO + r"""
for number in 1 2 3; do echo "etcd$number=http://10.0.0.1$number:2380"; done | tee etcd{1,2,3}/members
sed -i 's|^ETCD_INITIAL_CLUSTER=.*|ETCD_MEMBERS_FILE=/etc/etcd/members|' /usr/share/doc/*/three-nodes/*
"""
in_every_mode = pytest.mark.parametrize("mode", [
    pytest.param("", id="new"), pytest.param(AUTO, id="auto", marks=pytest.mark.release),
    pytest.param(MEMBERS_FILE, id="members-file", marks=pytest.mark.release)])


def step(containing):
    """A command in the text of the page."""
    return re.search(rf"`([^`\n]*{containing}[^`\n]*)`", PAGE.read_text())[1] + "\n"


def on(place, commands):
    return "".join(f"on {machines} <<'BLOCK'\n{commands}BLOCK\n"
                   for machines in PLACES.get(place, [place.removeprefix("on ")]))


def section(page, heading):
    found = [on(place, commands) for each, place, commands in blocks(page) if each == heading]
    assert found
    return found


def walk(mode, *parts):
    script = [MACHINES, HELPERS, mode, *section("install", "Three members"), step("export ETCDCTL_ENDPOINTS"),
              "etcdctl put early value\n", *parts, "echo '== the end'\n"]
    run_on_machines(script)


@needs_namespaces
@in_every_mode
def test_a_member_whose_disk_is_lost_is_replaced(mode):
    walk(mode, "lose etcd3\nuntil etcdctl put late value; do sleep 0.1; done\n", step("snapshot save"),
         *section("members", "Replace a member"), "is_whole 'early late'\n")


@needs_namespaces
@in_every_mode
def test_a_lagging_survivor_goes_on_and_gets_the_others_back_with_or_without_their_old_data(mode):
    *force, add_back = section("members", "Go on without a majority")
    walk(mode, "ETCDCTL_ENDPOINTS=10.0.0.11:2379 etcdctl get early\n", on("etcd1", "systemctl stop etcd\n"),
         "etcdctl put late value\nlose etcd2\ncrash etcd3\n",
         step("snapshot export").replace("DATA-DIR", "/var/lib/etcd/etcd1.etcd"),
         *force, add_back.replace("on etcd3", "on etcd2"), add_back, "is_whole early\n",
         "[ -d /var/lib/etcd/etcd3.etcd.old/member ]\n",
         "for name in etcd1 etcd2 etcd3; do cmp $name/etcd.conf /usr/share/doc/*/three-nodes/$name.conf; done\n")


@needs_namespaces
@in_every_mode
def test_a_backup_is_restored_when_all_data_is_gone_and_twice_more_when_it_is_wrong(mode):
    restore = [*section("backup", "Restore"), "is_whole early\n"]
    again = ["etcdctl put wrong value\n", step("snapshot save"), *restore]
    walk(mode, *section("backup", "Back up"), "etcdctl put late value\nlose etcd1 etcd2 etcd3\n",
         *restore, *again, *again,
         "ls -d /var/lib/etcd/etcd1.etcd.old{,.~1~}/member\n")


@needs_namespaces
def test_members_that_have_returned_to_a_forced_one_by_their_file_are_left_alone():
    *force, add_back = section("members", "Go on without a majority")
    walk(MEMBERS_FILE, "ETCDCTL_ENDPOINTS=10.0.0.11:2379 etcdctl get early\nlose etcd2 etcd3\n",
         on("etcd2 etcd3", step("systemctl start --no-block")), *force, "is_whole early\n",
         add_back.replace("on etcd3", "on etcd2"), add_back, "is_whole early\n",
         "[ ! -e /var/lib/etcd/etcd3.etcd.old ]\n")
