"""A clean Debian, booted with its own systemd in namespaces and cgroups of its own. It has no way to any network."""

import contextlib
import fcntl
import os
import pathlib
import shutil
import signal
import time
import zlib

from framework.deployment.shipped import PACKAGE, running, shell, succeeds
from framework.members.servers import REPOSITORY, TEST_PROGRAMS, eventually

NODE_PACKAGES = "conntrack containerd containernetworking-plugins curl dbus iproute2 iptables openssl runc"
# The release of this machine, from its mirror. The shells and man are for what the package has for them.
BOOTSTRAP = f"""
. /etc/os-release
mirror=$(apt-get indextargets --format '$(REPO_URI)' 'Origin: Debian' 'Label: Debian' | sed -n 1p)
debootstrap --variant=minbase --include=systemd "$VERSION_CODENAME" . "$mirror"
echo 'APT::Get::Assume-Yes "true"; APT::Install-Recommends "false";' >etc/apt/apt.conf.d/test
chroot . apt-get install bash-completion fish zsh mandoc
chroot . apt-get install --download-only etcd-server etcd-client rclone rpm {NODE_PACKAGES}
echo node >etc/hostname
echo 127.0.0.1 localhost >etc/hosts
: >etc/resolv.conf
"""


def debian():
    """The root folder that all machines start from. One worker makes it, once for each form of the commands."""
    root = REPOSITORY / f".build-debian/{zlib.crc32(BOOTSTRAP.encode()):08x}"
    root.parent.mkdir(exist_ok=True)
    with root.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not root.exists():
            unfinished = root.with_suffix(f".{os.getpid()}")
            unfinished.mkdir()
            shell(BOOTSTRAP, "unshare", "--mount", cwd=unfinished)
            unfinished.rename(root)
    return root


def patiently(condition, seconds=600):
    """`eventually` for a condition that is expensive to ask."""
    return eventually(lambda: condition() or time.sleep(1), seconds)


class Machine:
    """Calling it runs commands as root in /root, which has the files of the release and is `home` out here."""

    def __init__(self, pid, home):
        self.pid, self.home = pid, home
        self.inside = [
            "nsenter", "--all", f"--target={pid}", "env", "--ignore-environment", "--chdir=/root", "HOME=/root",
            "PATH=/usr/local/sbin:/usr/local/bin:/usr/sbin:/usr/bin"]

    def __call__(self, commands):
        return shell(commands, *self.inside)

    def succeeds(self, commands):
        return succeeds(commands, *self.inside)

    def until(self, commands):
        patiently(lambda: self.succeeds(commands))

    def copy(self, *files):
        for each in files:
            shutil.copy(each, self.home)

    def write(self, name, text):
        (self.home / name).write_text(text)


@contextlib.contextmanager
def own_cgroups():
    """A new group in each hierarchy, below that of this process, whose limits thus still hold."""
    groups = []
    for line in pathlib.Path("/proc/self/cgroup").read_text().splitlines():
        _, controllers, path = line.split(":", 2)
        kind = f"cgroup --options {controllers}" if controllers else "cgroup2"
        mount = shell(f"findmnt --noheadings --first-only --output TARGET --types {kind}").strip()
        groups.append(group := pathlib.Path(mount + path, f"machine-{os.getpid()}"))
        group.mkdir()
        if "cpu" in controllers.split(","):
            # Otherwise the whole machine gets the time of one process when other programs are busy.
            (group / "cpu.shares").write_text("5120")
        if controllers == "cpuset":
            for name in ("cpuset.cpus", "cpuset.mems"):
                (group / name).write_text((group.parent / name).read_text())
    try:
        yield groups
    finally:
        for group in groups:
            eventually(lambda group=group: succeeds(f"find '{group}' -depth -type d -delete"))


@contextlib.contextmanager
def booted(folder):
    files = folder / "machine"
    (files / "home").mkdir(parents=True)
    boot = ["unshare", "--cgroup", "--mount", "--pid", "--uts", "--ipc", "--net", "--kill-child",
            TEST_PROGRAMS / "boot.sh", debian(), files]
    with contextlib.ExitStack() as stack:
        stack.callback(shutil.rmtree, files)
        enter = "".join(f"echo $$ >'{each}/cgroup.procs'; " for each in stack.enter_context(own_cgroups()))
        outer = stack.enter_context(running(["sh", "-ec", enter + 'exec "$@"', "sh", *boot], folder / "console.log"))
        pid = int(eventually(pathlib.Path(f"/proc/{outer.pid}/task/{outer.pid}/children").read_text))
        stack.callback(os.kill, pid, signal.SIGKILL)
        # Before that, the root folder is still the one of this machine.
        eventually(lambda: pathlib.Path(f"/proc/{pid}/comm").read_text() == "systemd\n")
        machine = Machine(pid, files / "home")
        machine.copy(*PACKAGE.glob("swift-etcd*"), PACKAGE / "SHA256SUMS")
        machine.until("systemctl is-active multi-user.target")
        yield machine
