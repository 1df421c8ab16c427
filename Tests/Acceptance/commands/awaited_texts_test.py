"""Texts of etcd's programs that scripts and people look for."""

import subprocess

import pytest

from framework.commands.tools import BOLT_SNAPSHOT, PROGRAMS
from framework.faults.damage import refused
from framework.members.servers import ETCDUTL, OURS, Server


@pytest.mark.parametrize("etcdutl", [PROGRAMS / "etcdutl", ETCDUTL], ids=["ours", "etcd"])
def test_restore_and_defrag_say_what_the_tests_of_etcd_wait_for(etcdutl, tmp_path):
    def errors(*arguments):
        command = [etcdutl, *arguments, "--data-dir", tmp_path / "d"]
        return subprocess.run(command, capture_output=True, text=True, check=True).stderr

    members = "--initial-cluster=default=http://localhost:2380,b=http://localhost:2381"
    assert errors("snapshot", "restore", BOLT_SNAPSHOT, members).count("added member") == 2
    assert "finished defragmenting directory" in errors("defrag")


@pytest.mark.parametrize("name", ["a,b", "a=b"])
def test_a_name_that_breaks_the_initial_cluster_is_named_as_the_cause(name):
    with Server(OURS, name=name) as server:
        refused(server, "error setting up initial cluster", "--name can have no , or =")
