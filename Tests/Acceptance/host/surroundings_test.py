"""What the system around a member may do though it hardly ever does: interrupt, refuse, number in its own way.

The system's answers are those of a library loaded before its own (SHIM): each fault holds while a file of its name is
there.
"""

import json
import os
import pathlib
import shutil
import socket
import subprocess
import tempfile
import time

import pytest

from framework.members.clusters import Member, NamespaceCluster, in_own_network, ip
from framework.faults.damage import count_keys, flush, put_many, refused
from framework.host.rights import needs_namespaces
from framework.members.servers import OURS, Server, eventually

SHIM = r"""
#define _GNU_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <sched.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

static const char *place(const char *name) {
    static __thread char path[4096];
    snprintf(path, sizeof path, "%s/%s", getenv("FAULTS"), name);
    return path;
}
static int holds(const char *fault) {
    int before = errno, found = access(place(fault), F_OK) == 0;
    errno = before;
    return found;
}

/* Every second call is interrupted; those that are not are written down. */
static int synced(const char *call, int descriptor) {
    static __thread int calls;
    if (holds("interrupted syncs") && calls++ % 2 == 0) {
        errno = EINTR;
        return -1;
    }
    char link[64], name[4096];
    snprintf(link, sizeof link, "/proc/self/fd/%d", descriptor);
    ssize_t size = readlink(link, name, sizeof name - 1);
    FILE *list = size > 0 ? fopen(place("synced"), "a") : NULL;
    if (list) fprintf(list, "%.*s\n", (int)size, name), fclose(list);
    return ((int (*)(int))dlsym(RTLD_NEXT, call))(descriptor);
}
int fdatasync(int descriptor) { return synced("fdatasync", descriptor); }
int fsync(int descriptor) { return synced("fsync", descriptor); }

int accept4(int listener, struct sockaddr *peer, socklen_t *size, int flags) {
    if (holds("no buffer space")) {
        errno = ENOBUFS;
        return -1;
    }
    int (*next)(int, struct sockaddr *, socklen_t *, int) = dlsym(RTLD_NEXT, "accept4");
    return next(listener, peer, size, flags);
}

struct dirent *readdir(DIR *folder) {
    if (holds("unreadable folders")) {
        errno = EIO;
        return NULL;
    }
    return ((struct dirent * (*)(DIR *)) dlsym(RTLD_NEXT, "readdir"))(folder);
}

int sched_getaffinity(pid_t process, size_t size, cpu_set_t *set) {
    if (!holds("many processors")) {
        int (*next)(pid_t, size_t, cpu_set_t *) = dlsym(RTLD_NEXT, "sched_getaffinity");
        return next(process, size, set);
    }
    if (size < 4096 / 8) {
        errno = EINVAL;
        return -1;
    }
    memset(set, 0, size);
    for (int number = 2000; number < 2004; number++) CPU_SET_S(number, size, set);
    return 0;
}
"""


@pytest.fixture(scope="module")
def shim():
    with tempfile.TemporaryDirectory(prefix="etcd-shim-") as folder:
        source, library = pathlib.Path(folder) / "shim.c", pathlib.Path(folder) / "shim.so"
        source.write_text(SHIM)
        subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source, "-ldl"], check=True)
        yield library


class Faults:
    """The folder whose files say which faults hold."""

    def __init__(self, shim, folder):
        self.folder = folder
        self.environment = {"LD_PRELOAD": str(shim), "FAULTS": str(folder)}

    def begin(self, name):
        (self.folder / name).touch()

    def end(self, name):
        (self.folder / name).unlink()


@pytest.fixture
def faults(shim):
    with tempfile.TemporaryDirectory(prefix="etcd-faults-") as folder:
        yield Faults(shim, pathlib.Path(folder))


@pytest.mark.slow
def test_syncs_that_signals_interrupt_are_made_again(faults):
    with Server(OURS, "--snapshot-count=50", environment=faults.environment) as server:
        server.start()
        faults.begin("interrupted syncs")
        for count in (200, 300, 400):
            put_many(server, count)
            flush(server)
        eventually(lambda: list((server.data / "d/member/snap").glob("0*.snap")))
        server.kill()
        faults.end("interrupted syncs")
        server.start()
        assert count_keys(server) == 400


def test_clients_wait_while_the_kernel_has_no_buffers_and_nothing_spins(faults):
    with Server(OURS, environment=faults.environment) as server:
        server.start()
        faults.begin("no buffer space")
        with socket.create_connection(("127.0.0.1", server.client_port), timeout=20) as client:
            client.sendall(b"GET /health HTTP/1.1\r\nHost: x\r\n\r\n")
            before = server.cpu_seconds()
            time.sleep(2)
            assert server.cpu_seconds() - before < 0.5
            faults.end("no buffer space")
            assert client.recv(100).startswith(b"HTTP/1.1 200")


def test_a_folder_that_cannot_be_read_is_not_an_empty_one(faults):
    with Server(OURS, environment=faults.environment) as server:
        server.start()
        put_many(server, 20)
        server.stop()
        faults.begin("unreadable folders")
        refused(server, "Input/output error")
        faults.end("unreadable folders")
        server.start()
        assert count_keys(server) == 20


def test_processors_with_numbers_beyond_1024_count(faults):
    faults.begin("many processors")
    with Server(OURS, environment=faults.environment) as server:
        server.start()
        assert len(server.threads("loop-")) == 4


def test_the_allocator_is_jemalloc_with_one_thread_that_returns_memory():
    with Server(OURS) as server:
        server.start()
        assert len(server.threads("jemalloc_bg_thd")) == 1


def test_a_new_data_directory_is_durable_with_its_parents(faults):
    """A power cut after the first acknowledged write must not take the folder away."""
    with tempfile.TemporaryDirectory(prefix="etcd-parents-") as folder:
        data = pathlib.Path(folder) / "a/b"
        with Server(OURS, data=data, environment=faults.environment) as server:
            server.log_path = pathlib.Path(folder) / "log"
            server.start()
            synced = set((faults.folder / "synced").read_text().splitlines())
        made = [data / "d/member/wal", data / "d/member/snap", data / "d/member", data / "d", data, data.parent]
        assert not {str(path.parent) for path in made} - synced


@needs_namespaces
def test_variables_count_where_the_program_may_not_read_its_own_process():
    """As with capabilities, or for users who may run the program and not read it: /proc/self is the kernel's.

    A group of its own does the same to a program, and on every kernel.
    """
    with tempfile.TemporaryDirectory(prefix="etcd-unreadable-") as folder:
        folder = pathlib.Path(folder)
        program = folder / "etcd"
        shutil.copy(OURS, program)
        os.chown(program, 0, 65533)
        program.chmod(0o2755)
        folder.chmod(0o711)
        data = folder / "data"
        data.mkdir()
        os.chown(data, 65534, 65534)
        with Server(str(program), data=data, environment={"ETCD_QUOTA_BACKEND_BYTES": "123456789"}) as server:
            server.log_path = folder / "log"
            server.start(prefix=["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups"])
            assert os.stat(f"/proc/{server.process.pid}/environ").st_uid == 0
            assert "etcd_server_quota_backend_bytes 1.23456789e+08" in server.get("/metrics")[1]


def journal_entry(receiver):
    """The fields of the next entry, read as journald does."""
    data, files, _, _ = socket.recv_fds(receiver, 1 << 20, 1)
    for file in files:
        with open(file, "rb") as sealed:
            sealed.seek(0)
            data = sealed.read()
    fields = {}
    while data:
        name, _, rest = data.partition(b"\n")
        if b"=" in name:
            name, _, value = name.partition(b"=")
        else:
            size = int.from_bytes(rest[:8], "little")
            value, rest = rest[8:8 + size], rest[9 + size:]
        fields[name.decode()] = value.decode()
        data = rest
    return fields


# $1: the folder of the journal's socket and of the settings; $2: the program.
IN_OWN_RUN = """
mount -t tmpfs run /run
mkdir -p /run/systemd/journal
mount --bind "$1" /run/systemd/journal
exec "$2" --config-file "$1/etcd.yml"
"""


@needs_namespaces
@pytest.mark.parametrize("path", ["/dev/null/a\nb", "/dev/null/" + "x" * 300_000], ids=["line feed", "300 kB"])
def test_the_journal_gets_a_message_whole(tmp_path, path):
    """journald's socket lies at one place only, so the program sees a /run of its own."""
    settings = {"data-dir": path, "log-format": "console", "log-outputs": ["systemd/journal"]}
    (tmp_path / "etcd.yml").write_text(json.dumps(settings))
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as receiver:
        receiver.bind(str(tmp_path / "socket"))
        receiver.settimeout(5)
        subprocess.run(["unshare", "--mount", "sh", "-ec", IN_OWN_RUN, "sh", tmp_path, OURS], timeout=20)
        while (entry := journal_entry(receiver))["PRIORITY"] > "3":
            pass
    assert set(entry) == {"PRIORITY", "SYSLOG_IDENTIFIER", "MESSAGE"}
    assert f"mkdir {path}: " in entry["MESSAGE"]


class LinkLocalMember(Member):
    """One whose peers reach it at an address that counts on one interface only."""

    @property
    def peer_url(self):
        return f"http://[fe80::77:{self.host.rsplit('.', 1)[1]}%25eth0]:{self.peer_port}"


class LinkLocalCluster(NamespaceCluster):
    member_class = LinkLocalMember

    def new_member(self, name):
        member = super().new_member(name)
        address = f"fe80::77:{member.host.rsplit('.', 1)[1]}/64"
        ip("-n", member.space, "addr", "add", address, "dev", "eth0", "nodad")
        return member


@in_own_network
def test_peers_reach_each_other_at_link_local_addresses():
    with LinkLocalCluster() as cluster:
        put_many(cluster.leader(), 50)
        cluster.leader().stop()
        cluster.leader()
        assert {count_keys(each) for each in cluster.running} == {50}
