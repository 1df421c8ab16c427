"""Runs sections of docs/operating/migrate.md on overlays that have Debian's packages."""

import subprocess

from framework.commands.pages import PLACES, blocks
from framework.members.servers import TEST_PROGRAMS

# Arguments: an empty folder, that of the packages, systemctl.py. All changes go to a tmpfs that ends with the script.
MACHINES = r"""
set -euo pipefail
folder=$1 packages=$2 systemctl=$3
ip link set lo up
mount -t tmpfs tmpfs "$folder"
mkdir "$folder/shared"
for each in "$packages"/swift-etcd*; do ln -s "/media/${each##*/}" "$folder/shared"; done
for number in 1 2 3; do
  ip address add "10.0.0.1$number/32" dev lo
  root=$folder/etcd$number
  mkdir "$root" "$root.upper" "$root.work"
  mount -t overlay -o "lowerdir=/,upperdir=$root.upper,workdir=$root.work" overlay "$root"
  mount --rbind /dev "$root/dev"
  mount --bind /proc "$root/proc"
  mount --bind "$folder/shared" "$root/mnt"
  mount --bind -o ro "$packages" "$root/media"
  for each in run var/lib/etcd var/lib/apt/lists etc/apt/sources.list.d etc/apt/apt.conf.d; do
    mount -t tmpfs -o mode=755 tmpfs "$root/$each"
  done
  chown etcd: "$root/var/lib/etcd"
  mkdir -p "$root/run/systemd/system"
  mv "$root/usr/bin/systemctl" "$root/usr/bin/systemctl.real"
  install "$systemctl" "$root/usr/bin/systemctl"
  # As on a server and unlike in a container, packages start their services.
  rm -f "$root/usr/sbin/policy-rc.d"
  echo 'deb [trusted=yes] file:/media ./' >"$root/etc/apt/sources.list"
  echo 'APT::Get::Assume-Yes "true"; Dpkg::Use-Pty "false"; APT::Sandbox::User "root";' \
    >"$root/etc/apt/apt.conf.d/test"
done

on() {
  local commands machine running=()
  commands=$(cat)
  for machine; do
    unshare --uts chroot "$folder/$machine" env -i PATH=/usr/sbin:/usr/bin DEBIAN_FRONTEND=noninteractive \
      bash -euo pipefail -c 'hostname "$0" && cd /mnt && eval "$1"' "$machine" "$commands" </dev/null &
    running+=($!)
  done
  for each in "${running[@]}"; do wait "$each"; done
}
"""
ENDPOINTS = "10.0.0.11:2379,10.0.0.12:2379,10.0.0.13:2379"
CLUSTER = "etcd1=http://10.0.0.11:2380,etcd2=http://10.0.0.12:2380,etcd3=http://10.0.0.13:2380"
# The first member has Debian's name and data directory, the second has its data elsewhere, the third uses flags.
THREE_MEMBERS = f"""
host=10.0.0.1$(hostname | tr -dc 0-9)
cat >>/etc/default/etcd <<END
ETCD_LISTEN_PEER_URLS=http://$host:2380
ETCD_LISTEN_CLIENT_URLS="http://$host:2379"
ETCD_ADVERTISE_CLIENT_URLS='http://$host:2379'
ETCD_INITIAL_CLUSTER="{CLUSTER}"
# ETCD_DATA_DIR="/nowhere"
END
install -d -o etcd /srv/store
case $(hostname) in
  etcd1) echo "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://$host:2380" ;;
  etcd2) echo "ETCD_INITIAL_ADVERTISE_PEER_URLS=http://$host:2380"; echo ETCD_DATA_DIR=/srv/store/data ;;
  etcd3) echo "DAEMON_ARGS=--max-wals 7 --initial-advertise-peer-urls=http://$host:2380 --max-snapshots=7" ;;
esac >>/etc/default/etcd
"""


def on(machines, commands):
    return f"echo '== {machines}'\non {machines} <<'BLOCK'\n{commands}\nBLOCK\n"


def section(heading, machines, in_turn=True):
    """The blocks under a heading, on those of `machines` that each is for. A cluster of one has one endpoint."""
    script = ""
    for found, place, commands in blocks("migrate"):
        if found != heading:
            continue
        if machines == "etcd1":
            commands = commands.replace(ENDPOINTS, "localhost:2379")
        if place not in PLACES:
            script += on(place.removeprefix("on "), commands)
        elif len(PLACES[place]) == 1:
            script += on(machines, commands)
        elif in_turn:
            script += "".join(on(each, commands) for each in machines.split())
        else:
            script += on(machines, commands.removesuffix("etcdctl endpoint health\n"))
    assert script, heading
    return script


def run(folder, packages, script):
    done = subprocess.run(
        ["unshare", "--net", "--mount", "--propagation=private", "--pid", "--fork", "--kill-child", "--mount-proc",
         "bash", "-c", MACHINES + script, "bash", folder, packages, TEST_PROGRAMS / "systemctl.py"],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=400, check=False)
    assert done.returncode == 0, done.stdout[-5000:]
    return done.stdout


def debian(machines, settings, endpoint):
    return on(machines, f"""apt-get -qq update
{settings}
systemctl enable --now etcd
ETCDCTL_API=3 etcdctl --endpoints={endpoint} put kept value""")
