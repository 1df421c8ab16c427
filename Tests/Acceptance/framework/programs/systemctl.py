#!/usr/bin/python3
"""Stands in for systemctl on a machine that is only a folder: it runs etcd.service as the installed unit says.

What needs no running systemd, such as `enable`, is passed to the real program, systemctl.real.
Machines that share /run name other folders in RUNTIME_DIRECTORY and LOGS_DIRECTORY.
"""

import contextlib
import glob
import os
import pathlib
import re
import shlex
import signal
import socket
import subprocess
import sys

PID = pathlib.Path(os.environ.get("RUNTIME_DIRECTORY", "/run"), "etcd.pid")
LOG = pathlib.Path(os.environ.get("LOGS_DIRECTORY", "/run"), f"{socket.gethostname()}.log")
UNITS = ["/etc/systemd/system/etcd.service", "/lib/systemd/system/etcd.service"]


def assignments(path):
    text = pathlib.Path(path).read_text().replace("\\\n", " ").replace("%H", socket.gethostname())
    return re.findall(r"^(\w+)=(.*)$", text.replace("%p", "etcd"), re.MULTILINE)


def is_active():
    return PID.exists() and os.path.exists(f"/proc/{PID.read_text()}")


def start():
    files = [next(filter(os.path.exists, UNITS)), *glob.glob("/etc/systemd/system/etcd.service.d/*.conf")]
    unit = [each for file in files for each in assignments(file)]

    def values(name):
        return [value.removeprefix("-") for key, value in unit if key == name]

    environment = dict(word.split("=", 1) for each in values("Environment") for word in shlex.split(each))
    for file in filter(os.path.exists, values("EnvironmentFile")):
        environment |= {key: " ".join(shlex.split(value)) for key, value in assignments(file)}
    command = []
    for word in shlex.split(values("ExecStart")[-1]):
        if re.fullmatch(r"\$\w+", word):
            command += shlex.split(environment.get(word[1:], ""))
        else:
            command.append(re.sub(r"\$\{(\w+)\}", lambda found: environment.get(found[1], ""), word))
    mounts = [f"mount --bind {each} {each}" for each in values("ReadWritePaths")]
    mounts += ["mount -o remount,bind,ro /"] if values("ProtectSystem") else []
    notify = socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM)
    notify.bind("")
    notify.settimeout(0.1)
    process = subprocess.Popen(
        ["unshare", "--mount", "sh", "-ec", "\n".join([*mounts, 'exec "$@"']), "sh",
         "setpriv", "--reuid=etcd", "--regid=etcd", "--clear-groups", *command],
        env={"PATH": "/usr/bin", "NOTIFY_SOCKET": "@" + notify.getsockname()[1:].decode(), **environment},
        cwd=(values("WorkingDirectory") or ["/"])[-1], stdin=subprocess.DEVNULL, stdout=LOG.open("a"),
        stderr=subprocess.STDOUT, start_new_session=True)
    PID.write_text(str(process.pid))
    if "--no-block" in sys.argv:
        return
    while process.poll() is None:
        try:
            if notify.recv(4096).startswith(b"READY=1"):
                return
        except TimeoutError:
            continue
    PID.unlink()
    sys.exit(LOG.read_text()[-2000:])


def stop():
    # A member that was removed may have ended just now.
    with contextlib.suppress(ProcessLookupError):
        os.kill(int(PID.read_text()), signal.SIGTERM)
    subprocess.run(["tail", f"--pid={PID.read_text()}", "--sleep-interval=0.05", "--follow", "/dev/null"], check=True)
    PID.unlink()


words = set(sys.argv[1:])
if words & {"enable", "disable", "is-enabled", "preset"}:
    arguments = [each for each in sys.argv[1:] if each != "--now"]
    if status := subprocess.call(["systemctl.real", *arguments], env={**os.environ, "SYSTEMD_OFFLINE": "1"}):
        sys.exit(status)
if "MainPID" in words:
    print(PID.read_text())
if "is-active" in words:
    sys.exit(0 if is_active() else 3)
if is_active() and (words & {"stop", "restart"} or {"disable", "--now"} <= words):
    stop()
if not is_active() and (words & {"start", "restart"} or {"enable", "--now"} <= words):
    start()
