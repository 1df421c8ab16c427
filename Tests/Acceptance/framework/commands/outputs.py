"""Compares what etcdctl prints for two servers."""

import os
import re
import subprocess

from framework.members.servers import ETCDCTL


def plain(text, server):
    """The text without ids, ports, durations and sizes."""
    text = text.replace(server.endpoint, "ENDPOINT").replace(str(server.peer_port), "PEER")
    text = re.sub(r"\b([0-9a-f]{12,16}|\d{12,20})\b", "ID", text)  # leading zeros are not printed
    text = re.sub(r"\d+(\.\d+)?[mµu]s\b", "T", text)
    text = re.sub(r" +", " ", re.sub(r"[-─]+", "-", text))
    text = re.sub(r"\d+(\.\d+)? [kMG]?B", "SIZE", text)
    text = re.sub(r"remaining\(\d+s\)", "remaining(S)", text)
    text = re.sub(
        r'"(raft_term|raftTerm|RaftTerm|raftIndex|dbSize|dbSizeInUse|raftAppliedIndex)":\s?\d+', r'"\1":N', text)
    return re.sub(r'("RaftTerm" : )\d+', r"\1N", text)


def same(pair, *arguments, stdin=None):
    """Runs the command on both; returns our standard output once both agree."""
    answers = []
    for server in pair:
        status, output, errors = server.etcdctl(*arguments, stdin=stdin)
        errors = re.sub(r'^\{"level".*$', "", errors, flags=re.MULTILINE)
        errors = re.sub(r'"(ts|caller)":"[^"]*",?', "", errors)
        answers.append((status, plain(output, server), plain(errors, server)))
    assert answers[0] == answers[1], f"etcdctl {' '.join(arguments)}\n ours: {answers[0]}\n etcd: {answers[1]}"
    return answers[0]


def background(server, *arguments, stdin=None):
    return subprocess.Popen(
        [ETCDCTL, "--endpoints", server.endpoint, *arguments], stdin=stdin, stdout=subprocess.PIPE,
        stderr=subprocess.PIPE, text=True, env={"PATH": os.environ["PATH"]})
