"""docs/operating/migrate.md from Debian's real packages, with apt and dpkg, on machines that are overlays of this one.

Only systemd and the kubelet are not real: see systemctl.py and kubelet.py.
"""

import hashlib
import os
import shutil
import subprocess

import pytest

from framework.commands.tools import PROGRAMS
from framework.host.rights import needs_namespaces
from framework.members.judges import spelled_for
from framework.members.servers import REAL, REPOSITORY, TEST_PROGRAMS
from framework.migration.debian_machines import THREE_MEMBERS, debian, on, run, section
from framework.migration.moving import minor_version
from framework.security.certificates import make

pytestmark = needs_namespaces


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


@pytest.mark.slow
def test_the_pods_of_kubeadm_come_over_and_go_back(tmp_path, packages):
    authority = make(packages, "ca")
    make(packages, "member", authority, "IP:10.0.0.11,IP:10.0.0.12,IP:10.0.0.13,IP:127.0.0.1")
    shutil.copy(REAL, packages / "etcd")
    shutil.copy(TEST_PROGRAMS / "kubelet.py", packages)
    manifest = spelled_for(REAL, (TEST_PROGRAMS / "kubeadm-etcd.yaml").read_text())
    (packages / "kubeadm-etcd.yaml").write_text(
        manifest.replace("--initial-corrupt-check", "--feature-gates=InitialCorruptCheck"))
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


@pytest.mark.slow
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


@pytest.mark.slow
def test_the_package_keeps_a_copied_binary_and_unit_that_it_overwrites(tmp_path, packages):
    run(tmp_path, packages, on("etcd1", """dpkg --purge etcd-server etcd-client
echo binary >/usr/bin/etcd
echo unit >/usr/lib/systemd/system/etcd.service
for _ in install upgrade; do dpkg --install /media/swift-etcd_*.deb; done
[ "$(cat /opt/etcd-before-deb/* | xargs)" = "binary unit" ]"""))
