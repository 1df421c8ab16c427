"""Rows of docs/operating/disaster.md, from the disaster to three healthy members, with the commands of the pages."""

import pytest

from framework.commands.pages import blocks, disaster_step, on, restore_steps, section, walk
from framework.host.rights import needs_namespaces

AUTO = "sed -i 's/STATE=.*/STATE=auto/' /usr/share/doc/*/three-nodes/*\n"
MEMBERS_FILE = AUTO + r"""
for number in 1 2 3; do echo "etcd$number=http://10.0.0.1$number:2380"; done | tee etcd{1,2,3}/members
sed -i 's|^ETCD_INITIAL_CLUSTER=.*|ETCD_MEMBERS_FILE=/etc/etcd/members|' /usr/share/doc/*/three-nodes/*
"""
WAL_MOUNTS = """for name in etcd1 etcd2 etcd3; do
  mount --mkdir -t tmpfs -o "mode=700,uid=$(id -u etcd)" tmpfs /var/lib/etcd/$name.wal
  mkdir -m 700 /var/lib/etcd/$name.wal/lost+found
  echo ETCD_WAL_DIR=/var/lib/etcd/$name.wal >>/usr/share/doc/swift-etcd/three-nodes/$name.conf
done
"""
in_every_mode = pytest.mark.parametrize("mode", [
    pytest.param("", id="new"), pytest.param(AUTO, id="auto", marks=pytest.mark.release),
    pytest.param(MEMBERS_FILE, id="members-file", marks=pytest.mark.release)])


@needs_namespaces
@in_every_mode
def test_a_member_whose_disk_is_lost_is_replaced(mode):
    walk(mode, "lose etcd3\nuntil etcdctl put late value; do sleep 0.1; done\n", disaster_step("snapshot save"),
         *section("members", "Replace a member"), "is_whole 'early late'\n")


@needs_namespaces
@in_every_mode
@pytest.mark.slow
def test_a_lagging_survivor_goes_on_and_gets_the_others_back_with_or_without_their_old_data(mode):
    *force, add_back = section("members", "Go on without a majority")
    walk(mode, "ETCDCTL_ENDPOINTS=10.0.0.11:2379 etcdctl get early\n", on("etcd1", "systemctl stop etcd\n"),
         "etcdctl put late value\nlose etcd2\ncrash etcd3\n",
         disaster_step("snapshot export").replace("DATA-DIR", "/var/lib/etcd/etcd1.etcd"),
         *force, add_back.replace("on etcd3", "on etcd2"), add_back, "is_whole early\n",
         "[ -d /var/lib/etcd/etcd3.etcd.old/member ]\n",
         "for name in etcd1 etcd2 etcd3; do cmp $name/etcd.conf /usr/share/doc/*/three-nodes/$name.conf; done\n")


@needs_namespaces
@in_every_mode
def test_a_backup_is_restored_when_all_data_is_gone_and_twice_more_when_it_is_wrong(mode):
    restore = [*section("backup", "Restore"), "is_whole early\n"]
    again = ["etcdctl put wrong value\n", disaster_step("snapshot save"), *restore]
    walk(mode, *section("backup", "Back up"), "etcdctl put late value\nlose etcd1 etcd2 etcd3\n",
         *restore, *again, *again,
         "ls -d /var/lib/etcd/etcd1.etcd.old{,.~1~}/member\n")


@needs_namespaces
@pytest.mark.slow
def test_members_that_have_returned_to_a_forced_one_by_their_file_are_left_alone():
    *force, add_back = section("members", "Go on without a majority")
    walk(MEMBERS_FILE, "ETCDCTL_ENDPOINTS=10.0.0.11:2379 etcdctl get early\nlose etcd2 etcd3\n",
         on("etcd2 etcd3", disaster_step("systemctl start --no-block")), *force, "is_whole early\n",
         add_back.replace("on etcd3", "on etcd2"), add_back, "is_whole early\n",
         "[ ! -e /var/lib/etcd/etcd3.etcd.old ]\n")


@needs_namespaces
def test_a_backup_is_restored_onto_wal_directories_that_are_mount_points():
    new_disk = "lose etcd3\nmount -t tmpfs -o mode=755 tmpfs /var/lib/etcd/etcd3.wal\n"
    walk(WAL_MOUNTS, *section("backup", "Back up"), "etcdctl put late value\n", new_disk, *section("backup", "Restore"),
         "is_whole early\nls /var/lib/etcd/etcd1.wal/{,old.*/}*.wal\n")


@needs_namespaces
@pytest.mark.release
@pytest.mark.parametrize("mode", [AUTO, MEMBERS_FILE], ids=["auto", "members-file"])
def test_members_are_added_removed_and_moved_in_the_automatic_modes(mode):
    growth = section("members", "Grow and shrink") if mode == AUTO else []
    walk(mode, *growth, *section("members", "Move the leadership"), *section("members", "Move a member"),
         "sed -i s/0.12:/0.15:/ etcd?/members\n" if mode == MEMBERS_FILE else "",
         "export ETCDCTL_ENDPOINTS=10.0.0.15:2379\netcdctl put late value\n",
         "until etcdctl doctor >report && grep '^3 members' report; do sleep 0.1; done\n",
         "etcdctl member list | grep 'etcd2, http://10.0.0.15:2380, .*false$'\n")


@needs_namespaces
@pytest.mark.slow
def test_an_archive_is_restored_with_a_members_file_and_wal_directories():
    choice = next(commands for heading, _, commands in blocks("archive") if heading == "Restore the whole cluster")
    restore = [on("on every machine", step) for step in restore_steps(choice.replace("=1041", "=2"))]
    walk(MEMBERS_FILE + WAL_MOUNTS, "mount -t tmpfs -o mode=755 tmpfs /srv\n", *section("archive", "Turn it on"),
         "etcdctl put late value\n",
         "until curl --silent 10.0.0.11:2379/metrics | grep -x 'etcd_archive_revision 3'; do sleep 0.1; done\n",
         *restore, "is_whole early\n")
