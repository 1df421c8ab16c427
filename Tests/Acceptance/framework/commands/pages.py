"""Runs the commands of the manual on machines that are folders."""

import os
import pathlib
import re
import subprocess
import tempfile

from framework.members.companions import assert_no_crash
from framework.members.servers import OURS, REPOSITORY, TEST_PROGRAMS

PAGES = REPOSITORY / "docs/operating"
# A network, mounts and processes that nobody else sees, and that end with the script. Arguments: folder, our etcd,
# settings, systemctl.py. Every machine is an address of the loopback device, and has a name and an /etc/etcd.
MACHINES = r"""
set -euo pipefail
folder=$1 ours=$2 settings=$3 systemctl=$4
ip link set lo up
for number in 11 12 13 14 15; do ip address add "10.0.0.$number/32" dev lo; done
mkdir "$folder"/{var,upper,work,bin}
chown etcd: "$folder/var"
mount --bind "$folder/var" /var/lib/etcd
mount -t tmpfs tmpfs "$folder/upper"
mkdir "$folder"/upper/{upper,work}
mount -t overlay -o "lowerdir=/etc,upperdir=$folder/upper/upper,workdir=$folder/upper/work" overlay /etc
mkdir -p /etc/etcd
mount -t tmpfs tmpfs /var/backups
# What the package has of the settings. All machines share one loopback device, so none may listen at 127.0.0.1.
mount -t tmpfs tmpfs /usr/share/doc
mkdir /usr/share/doc/swift-etcd
cp -r "$settings"{,-tls} /usr/share/doc/swift-etcd
sed -Ei 's|,https?://127.0.0.1:2379||' /usr/share/doc/swift-etcd/*/*.conf
cp "$ours" "$folder/ours"
export FOLDER=$folder OURS=$(dirname "$ours") PATH=$folder/bin:$(dirname "$ours"):$PATH

install "$systemctl" "$folder/bin/systemctl"
export RUNTIME_DIRECTORY=/etc/etcd LOGS_DIRECTORY=$folder
mkdir -p /etc/systemd/system
cat >/etc/systemd/system/etcd.service <<END
[Service]
Environment=ETCD_LOG_LEVEL=warn
EnvironmentFile=/etc/etcd/etcd.conf
ExecStart=$folder/ours
END
# migrate_page_test.py installs the real package, and enables its unit.
echo '#!/bin/sh' | tee "$folder/bin/apt-get" >"$folder/bin/systemctl.real"
cat >"$folder/bin/etcdctl" <<'END'
#!/bin/bash
# The client of the installed package. It asks again while the cluster wants its members to be connected for 5 s
# before it changes, as the page says.
set -o pipefail
client=$OURS/etcdctl
for _ in {1..100}; do
  errors=$("$client" "$@" 2>&1 >&3) && exit 0
  [[ $errors == *"unhealthy cluster"* ]] || break
  sleep 0.3
done 3>&1
echo "$errors" >&2
exit 1
END
chmod +x "$folder"/bin/*

for name in etcd1 etcd2 etcd3 etcd4; do mkdir "$folder/$name"; done

# Runs a block on one machine, or on several at once.
on() {
  local commands machine running=()
  commands=$(cat)
  for machine; do
    unshare --mount --uts bash -euo pipefail -c \
      'hostname "$0" && mount --bind "$FOLDER/$0" /etc/etcd && cd "$FOLDER" && eval "$1"' "$machine" "$commands" &
    running+=($!)
  done
  for each in "${running[@]}"; do wait "$each"; done
}
"""
HELPERS = r"""
crash() {
  pid=$(cat "$1/etcd.pid")
  rm "$1/etcd.pid"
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
# On one loopback device a call comes from the address that it goes to, which the caller's certificate lacks.
FROM_LOOPBACK = "for n in {11..15}; do ip route replace local 10.0.0.$n dev lo src 127.0.0.1 table local; done\n"
PLACES = {
    "on every machine": ["etcd1 etcd2 etcd3"],
    "on every machine, one after the other": ["etcd1", "etcd2", "etcd3"],
}


def blocks(page):
    """What the page runs: (heading, place, commands); the block without a place is for every shell."""
    heading, everywhere = None, ""
    text = (PAGES / f"{page}.md").read_text()
    for found in re.finditer(r"^## ([^\n]*)$|^```sh\n(.*?)^```$", text, re.MULTILINE | re.DOTALL):
        if found[1]:
            heading = found[1]
        elif found[2].startswith("# on "):
            place, _, commands = found[2][2:].partition("\n")
            yield heading, place, everywhere + commands
        else:
            everywhere = found[2]


def certificate_commands():
    text = (REPOSITORY / "docs/operating/tls.md").read_text().split("## Make the certificates")[1].split("\n## ")[0]
    return "".join(re.findall(r"^```sh\n(.*?)^```", text, re.MULTILINE | re.DOTALL))


def with_tls():
    """Commands after which the page of the installation makes a cluster with TLS."""
    page = (REPOSITORY / "docs/operating/tls.md").read_text()
    own, export = (re.search(rf"^    ({begin}.*\n)", page, re.MULTILINE)[1] for begin in ("chown", "export ETCDCTL_CA"))
    # There is a fourth machine, and one of them will move.
    make = certificate_commands().replace("in 1 2 3;", "in 1 2 3 4;").replace("1$n,", "1$n, IP:10.0.0.15,")
    copy = "install -D -t /etc/etcd/pki $(hostname)/{ca.crt,member.crt,member.key}\n"
    settings = "cp /usr/share/doc/swift-etcd/three-nodes{-tls/*,}\n"
    return make + on("on etcd1 etcd2 etcd3 etcd4", copy + own) + export + settings + FROM_LOOPBACK


def run_on_machines(parts):
    """Runs the parts of a script, which begins with MACHINES and prints `== the end` last."""
    with tempfile.TemporaryDirectory(prefix="etcd-page-") as folder:
        os.chmod(folder, 0o755)
        program = pathlib.Path(folder, "script")
        program.write_text("".join(parts))
        done = subprocess.run(
            ["unshare", "--net", "--mount", "--propagation=private", "--pid", "--fork", "--kill-child", "--mount-proc",
             "bash", program, folder, OURS, REPOSITORY / "conf/three-nodes", TEST_PROGRAMS / "systemctl.py"],
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=200,
            cwd=folder, check=False)
        assert_no_crash(list(pathlib.Path(folder).glob("*.log")))
    assert done.returncode == 0 and done.stdout.endswith("== the end\n"), done.stdout[-4000:]


def disaster_step(containing):
    """A command in the text of the page on disasters."""
    page = (REPOSITORY / "docs/operating/disaster.md").read_text()
    return re.search(rf"`([^`\n]*{containing}[^`\n]*)`", page)[1] + "\n"


def on(place, commands):
    return "".join(f"on {machines} <<'BLOCK'\n{commands}BLOCK\n"
                   for machines in PLACES.get(place, [place.removeprefix("on ")]))


def section(page, heading):
    found = [on(place, commands) for each, place, commands in blocks(page) if each == heading]
    assert found
    return found


def restore_steps(choice: str) -> list[str]:
    """The blocks of a restore, with the commands of another page that choose what is restored."""
    stop, restore, start = (commands for heading, _, commands in blocks("backup") if heading == "Restore")
    return [stop, choice + restore, start]


def walk(mode, *parts):
    """Runs the commands `mode`, installs three members, writes the key `early`, and runs the parts."""
    script = [MACHINES, HELPERS, mode, *section("install", "Three members"), disaster_step("export ETCDCTL_ENDPOINTS"),
              "etcdctl put early value\n", *parts, "echo '== the end'\n"]
    run_on_machines(script)
