"""docs/operating/migrate.md from Debian's real packages, with apt and dpkg, on machines that are overlays of this one.

Only systemd and the kubelet are not real: see systemctl.py and kubelet.py.
"""

import hashlib
import os
import pathlib
import shutil
import subprocess

import pytest

from certificates import make
from moving import minor_version
from operations_page_test import PLACES, blocks
from rights import needs_namespaces
from servers import REAL, REPOSITORY
from tools import PROGRAMS

pytestmark = needs_namespaces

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


@pytest.fixture(scope="module")
def packages(tmp_path_factory):
    """A folder with a package and a tar archive of the programs under test, and with Debian's two as a repository."""
    folder = tmp_path_factory.mktemp("packages")
    subprocess.run(["apt-get", "download", "etcd-server", "etcd-client"], cwd=folder, check=True, capture_output=True)
    index = [
        subprocess.check_output(["dpkg-deb", "--field", each], text=True) + f"Filename: ./{each.name}\n"
        f"Size: {each.stat().st_size}\nSHA256: {hashlib.sha256(each.read_bytes()).hexdigest()}\n"
        for each in folder.glob("*.deb")]
    (folder / "Packages").write_text("\n".join(index))
    scratch = next((each for each in PROGRAMS.parents if (each / "checkouts").is_dir()), REPOSITORY / ".build")
    subprocess.run(
        [REPOSITORY / "tools/make-deb", folder, *(PROGRAMS / each for each in ("etcd", "etcdctl", "etcdutl"))],
        env={**os.environ, "DPKG_DEB_COMPRESSOR_TYPE": "none", "SCRATCH_PATH": str(scratch)}, check=True)
    subprocess.run(
        ["tar", "--create", "--file", folder / "swift-etcd-v1.tar.gz", "--directory", PROGRAMS,
         "--transform=s,^,swift-etcd-v1/,", "etcd", "etcdctl", "etcdutl"], check=True)
    yield folder
    shutil.rmtree(folder)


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


def check(machines, endpoint, is_ours):
    """Every machine runs the right program, also after a reboot, and serves the key under the old member names."""
    return on(machines, f"""
export ETCDCTL_API=3 ETCDCTL_ENDPOINTS={endpoint}
dpkg-query --search /usr/bin/etcd | grep {"swift-etcd" if is_ours else "etcd-server"}
systemctl is-enabled etcd
[ "$(etcdctl get kept --print-value-only)" = value ]
[ "$(etcdctl member list | cut -d, -f3 | sort | xargs)" = "{machines}" ]
etcdctl put changed value
[ ! -e /var/lib/etcd/default.etcd ]""")


def run(folder, packages, script):
    done = subprocess.run(
        ["unshare", "--net", "--mount", "--propagation=private", "--pid", "--fork", "--kill-child", "--mount-proc",
         "bash", "-c", MACHINES + script, "bash", folder, packages, pathlib.Path(__file__).with_name("systemctl.py")],
        stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=400, check=False)
    assert done.returncode == 0, done.stdout[-5000:]
    return done.stdout


def debian(machines, settings, endpoint):
    return on(machines, f"""apt-get -qq update
{settings}
systemctl enable --now etcd
ETCDCTL_API=3 etcdctl --endpoints={endpoint} put kept value""")


def test_debians_etcd_is_taken_over_with_files_of_root_and_may_be_purged(tmp_path, packages):
    run(tmp_path, packages, "".join([
        debian("etcd1", "", "localhost:2379"), on("etcd1", "systemctl stop etcd; chown -R root: /var/lib/etcd/default"),
        section("Come from etcd", "etcd1"),
        on("etcd1", "systemctl stop etcd; apt-get purge etcd-server; systemctl start etcd"),
        check("etcd1", "localhost:2379", is_ours=True)]))


@pytest.mark.release
def test_a_cluster_of_debians_etcd_comes_over_and_goes_back(tmp_path, packages):
    machines, endpoint = "etcd1 etcd2 etcd3", "10.0.0.1$(hostname | tr -dc 0-9):2379"
    run(tmp_path, packages, "".join([
        debian(machines, THREE_MEMBERS, endpoint),
        section("Check first", machines), section("Come from etcd", machines),
        check(machines, endpoint, is_ours=True),
        on("etcd3", "grep --null-data --line-regexp -e --max-snapshots=7 /proc/$(cat /run/etcd.pid)/cmdline"),
        section("Go back to etcd", machines), check(machines, endpoint, is_ours=False)]))


@pytest.mark.release
def test_a_cluster_comes_over_at_once_and_goes_back_through_a_backup(tmp_path, packages):
    machines, endpoint = "etcd1 etcd2 etcd3", "10.0.0.1$(hostname | tr -dc 0-9):2379"
    run(tmp_path, packages, "".join([
        debian(machines, THREE_MEMBERS, endpoint),
        section("Come from etcd", machines, in_turn=False), check(machines, endpoint, is_ours=True),
        section("Go back through a backup", machines), check(machines, endpoint, is_ours=False)]))


def test_the_pods_of_kubeadm_come_over_and_go_back(tmp_path, packages):
    authority = make(packages, "ca")
    make(packages, "member", authority, "IP:10.0.0.11,IP:10.0.0.12,IP:10.0.0.13,IP:127.0.0.1")
    shutil.copy(REAL, packages / "etcd")
    for name in ("kubelet.py", "kubeadm-etcd.yaml"):
        shutil.copy(pathlib.Path(__file__).with_name(name), packages)
    ask = (
        "ETCDCTL_API=3 etcdctl --endpoints=https://10.0.0.1$(hostname | tr -dc 0-9):2379 --cacert=/media/ca.crt "
        "--cert=/media/member.crt --key=/media/member.key")

    def runs(language):
        return on(machines, f"""[ "$({ask} get kept --print-value-only)" = value ]
curl -s "http://10.0.0.1$(hostname | tr -dc 0-9):2381/metrics" | grep 'server_go_version="{language}'""")

    machines = "etcd1 etcd2 etcd3"
    run(tmp_path, packages, "".join([
        on(machines, f"""install -D /media/etcd /usr/local/bin/etcd
chown root: /var/lib/etcd
mkdir -p /etc/kubernetes/{{manifests,pki/etcd}}
cp /media/ca.crt /etc/kubernetes/pki/etcd
for name in server peer; do
  for kind in crt key; do cp /media/member.$kind /etc/kubernetes/pki/etcd/$name.$kind; done
done
sed "s/NUMBER/$(hostname | tr -dc 0-9)/g" /media/kubeadm-etcd.yaml | tee /run/first >/etc/kubernetes/manifests/etcd.yaml
setsid python3 /media/kubelet.py &>/run/etcd.log &
{ask} --dial-timeout=60s --command-timeout=60s put kept value"""),
        section("Come from etcd under kubeadm", machines), runs("none (Swift"),
        section("Go back to etcd under kubeadm", machines).replace("version 3.5", f"version {minor_version(REAL)}"),
        runs("go"), on(machines, "cmp /run/first /etc/kubernetes/manifests/etcd.yaml")]))


def test_where_debians_etcd_never_ran_the_package_keeps_its_own_settings(tmp_path, packages):
    run(tmp_path, packages, on("etcd1", """apt-get install ./swift-etcd_*.deb
systemctl enable --now etcd
etcdctl endpoint health
[ -d /var/lib/etcd/default.etcd/member ]
etcd --check | grep 'default.etcd holds member'
install -d -o etcd /var/log/etcd
echo 'DAEMON_ARGS="--max-wals 7 --audit-log=/var/log/etcd/audit"' >>/etc/etcd/etcd.conf
(! etcd --check) | grep 'problem: --audit-log.*ReadWritePaths=/var/log/etcd'
printf '[Service]\\nLogsDirectory=etcd' | install -D /dev/stdin /etc/systemd/system/etcd.service.d/logs.conf
etcd --check
chown root /var/lib/etcd/default.etcd/member/wal/*.wal
(! etcd --check) | grep 'problem: the user etcd cannot use'
"""))
