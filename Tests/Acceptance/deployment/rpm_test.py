"""docs/operating/centos.md on a booted Debian that has rpm. `yum` is a function that calls it."""

import re

import pytest

from framework.deployment.machine import booted
from framework.deployment.shipped import examples, shell, shipped
from framework.members.servers import ETCDCTL, REAL, REPOSITORY
from framework.migration.moving import minor_version

pytestmark = pytest.mark.release

# The database of rpm does not know that the machine has a shell.
YUM = """yum() {
  case $1:$2 in
    install:etcd) rpm --upgrade --nodeps etcd-3*.rpm ;;
    install:*) rpm --upgrade --nodeps "$2" ;;
    remove:*) rpm --erase "$2" ;;
  esac
}
"""
SETTINGS = """#[Member]
ETCD_DATA_DIR="/var/lib/etcd/theirs.etcd"
ETCD_LISTEN_CLIENT_URLS="http://localhost:2379"
ETCD_NAME="theirs"
ETCD_ADVERTISE_CLIENT_URLS="http://localhost:2379"
"""
UNIT = """[Service]
Type=notify
User=etcd
EnvironmentFile=-/etc/etcd/etcd.conf
ExecStart=/usr/bin/etcd
[Install]
WantedBy=multi-user.target
"""
THEIRS = f"""Name: etcd
Version: 3.5.0
Release: 1
Summary: Laid out like the package of CentOS
License: Apache-2.0
AutoReqProv: no
%global __os_install_post %{{nil}}
%global _binary_payload w0.gzdio
%description
%install
install -D -t %{{buildroot}}/usr/bin {REAL} {ETCDCTL}
install -D -m 644 -t %{{buildroot}}/etc/etcd %{{_topdir}}/etcd.conf
install -D -m 644 -t %{{buildroot}}/usr/lib/systemd/system %{{_topdir}}/etcd.service
mkdir -p %{{buildroot}}/var/lib/etcd
%pre
getent passwd etcd || useradd --system --user-group etcd
%post
systemctl daemon-reload
%preun
[ $1 != 0 ] || systemctl --no-reload disable --now etcd.service
%files
/usr/bin/*
/usr/lib/systemd/system/*
%config(noreplace) /etc/etcd
%dir %attr(-,etcd,etcd) /var/lib/etcd
"""


def test_the_rpm_has_the_files_of_the_deb():
    deb = set(shell(f"dpkg-deb --fsys-tarfile {shipped('*.deb')} | tar --list | cut -c2- | grep -v /$").split())
    debians_own = {each for each in deb if re.match("/usr/(lib/swift-etcd|share/lintian)/", each)}
    expected = {
        re.sub("^/lib/", "/usr/lib/", each).replace("zsh/vendor-completions", "zsh/site-functions")
        for each in deb - debians_own}
    listed = shell(f"rpm --query --package --queryformat '[%{{FILEMODES:perms}} %{{FILENAMES}}\n]' {shipped('*.rpm')}")
    assert set(re.findall(r"^-\S+ (.*)", listed, re.MULTILINE)) == expected | {"/usr/share/doc/swift-etcd/LICENSE"}


def test_the_rpm_needs_nothing_that_rpm_4_11_lacks_and_rpmlint_accepts_it():
    features = set(re.findall(r"rpmlib\((\w+)\)", shell(f"rpm --query --package --requires {shipped('*.rpm')}")))
    assert features <= {"CompressedFileNames", "FileDigests", "PayloadFilesHavePrefix"}
    shell(f"rpmlint --strict --rpmlintrc {REPOSITORY}/conf/rpm/rpmlintrc {shipped('*.rpm')}")


def test_the_rpm_is_installed_upgraded_and_erased(tmp_path):
    later = tmp_path / "later"
    shell(f"""mkdir {later}; dpkg-deb --raw-extract {shipped("*.deb")} tree
        sed -i 's/^Version: .*/Version: 1:99.0.0+git1/' tree/DEBIAN/control; echo '# later' >>tree/etc/etcd/etcd.conf
        dpkg-deb -Znone --build tree later.deb; {REPOSITORY}/tools/make-rpm {later} $PWD/later.deb""", cwd=tmp_path)
    with booted(tmp_path) as run:
        run("apt-get install rpm\n" + YUM + examples("centos", "Install")[0] + "etcdctl put a b")
        run("rpm --verify --nodeps swift-etcd; echo ETCD_MAX_WALS=7 >>/etc/etcd/etcd.conf")
        run.copy(*later.iterdir())
        running = run("systemctl show --property MainPID,UnitFileState etcd")
        run(YUM + "yum install ./swift-etcd-99*.rpm")
        assert run("systemctl show --property MainPID,UnitFileState etcd") == running
        assert run("systemctl restart etcd; etcdctl get a; tail -1 /etc/etcd/etcd.conf") == "a\nb\nETCD_MAX_WALS=7\n"
        run(YUM + "yum remove swift-etcd; grep MAX_WALS /etc/etcd/etcd.conf.rpmsave; ls /var/lib/etcd/*/member/wal")
        assert not run.succeeds("systemctl is-active etcd") and not run.succeeds("ls /usr/bin/etcd")


def test_the_rpm_keeps_a_copied_binary_and_unit_that_it_overwrites(tmp_path):
    spec = (REPOSITORY / "conf/rpm/swift-etcd.spec").read_text()
    (tmp_path / "pre").write_text(re.search(r"^%pre\n(.*?)^%", spec, re.MULTILINE | re.DOTALL)[1])
    (tmp_path / "install").write_text("""mkdir layers; mount -t tmpfs tmpfs layers
        for top in usr etc opt var; do
          mkdir layers/$top layers/$top.work
          mount -t overlay overlay -o lowerdir=/$top,upperdir=layers/$top,workdir=layers/$top.work /$top
        done
        echo binary | install /dev/stdin /usr/bin/etcd
        echo unit | install -D /dev/stdin /usr/lib/systemd/system/etcd.service
        sh pre 1
        echo ours >/usr/bin/etcd
        sh pre 2
        cat /opt/etcd-before-rpm/etcd /opt/etcd-before-rpm/etcd.service""")
    assert shell("unshare --mount sh -e install", cwd=tmp_path).endswith("in /opt/etcd-before-rpm\nbinary\nunit\n")


def test_the_rpm_takes_the_place_of_the_distributions_etcd_and_gives_it_back(tmp_path):
    for name, text in (("etcd.conf", SETTINGS), ("etcd.service", UNIT), ("etcd.spec", THEIRS)):
        (tmp_path / name).write_text(text)
    shell("rpmbuild -bb --quiet --define \"_topdir $PWD\" etcd.spec", cwd=tmp_path)
    state = """rpm --query --all --queryformat '%{NAME}\n'
        systemctl is-enabled etcd; etcdctl get a; cat /etc/etcd/etcd.conf"""
    with booted(tmp_path) as run:
        run.copy(*tmp_path.glob("RPMS/*/*"))
        run("apt-get install rpm\n" + YUM + "yum install etcd; systemctl enable --now etcd; etcdctl put a b")
        run(YUM + examples("centos", "Come from the rpm of etcd")[0])
        assert run(state) == f"swift-etcd\nenabled\na\nb\n{SETTINGS}"
        back = examples("centos", "Go back to the rpm of etcd")[0]
        run(YUM + back.replace("version 3.3", f"version {minor_version(REAL)}"))
        assert run(state) == f"etcd\nenabled\na\nb\n{SETTINGS}"
