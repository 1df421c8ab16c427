"""The package and the tar archive on a clean Debian, booted with its systemd, by the commands of the manual alone."""

import re
import shlex
import shutil

import pytest

from framework.backup.s3 import rclone_conf, serve_command
from framework.commands.pages import blocks, restore_steps
from framework.deployment.machine import booted
from framework.deployment.shipped import examples, shell, shipped
from framework.members.servers import eventually

pytestmark = pytest.mark.release

# The last package without a version of its own had such a one.
EARLIER = "3.7.1+git20261226.120000.5706f5d"
# The keys of our unit that systemd 219 has. It does not know the value `strict`.
KEYS_OF_219 = (
    "Description", "Documentation", "After", "Wants", "Type", "User", "WorkingDirectory", "Environment",
    "EnvironmentFile", "ExecStart", "SyslogIdentifier", "Restart", "RestartSec", "TimeoutStartSec", "LimitNOFILE",
    "NoNewPrivileges", "PrivateTmp", "PrivateDevices", "ProtectSystem", "ProtectHome", "RestrictAddressFamilies",
    "SystemCallArchitectures", "CapabilityBoundingSet", "UMask", "WantedBy")


def assert_serves_and_helps(run):
    run("etcdctl put greeting hello && systemctl restart etcd")
    assert run("etcdctl get greeting") == "greeting\nhello\n"
    assert run("systemctl is-enabled etcd; stat -c %U /var/lib/etcd/default.etcd") == "enabled\netcd\n"
    for program, flag in (("etcd", "--quota-backend-bytes"), ("etcdctl", "--prefix"), ("etcdutl", "--bump-revision")):
        assert flag in run(f"mman -T ascii {program} | sed 's/.\\x08//g'")
    for line, word in (("etcd --quota", "-backend-bytes"), ("etcdctl memb", "member"), ("etcdutl def", "defrag")):
        program, start = line.split()
        assert word in run(f"fish -c 'complete -C \"{line}\"'")
        assert word in run(f"""set +eu; . /usr/share/bash-completion/bash_completion; __load_completion {program}
            COMP_WORDS=({line}) COMP_CWORD=1 COMP_LINE='{line}' COMP_POINT={len(line)}
            read -ra spec < <(complete -p {program}); eval "spec=(${{spec[*]}})"
            if [ "${{spec[-3]}}" = -F ]; then "${{spec[-2]}}" {program} {start} {program}; echo "${{COMPREPLY[@]}}"
            else compgen -W "${{spec[-2]}}" -- {start}; fi""")
        assert word in run(f"""zsh -f <<'END'
            zmodload zsh/zpty; zpty z zsh -f
            zpty -w z 'autoload compinit; compinit -D; echo re""ady'; zpty -r z seen '*ready*'
            zpty -w z $'{line}\\t\\C-aecho \\C-e; echo ov""er'; zpty -r z seen '*over*'; print -r -- $seen\nEND""")


def test_the_package_serves(tmp_path):
    with booted(tmp_path) as run:
        assert run(examples("install", "The files")[0]).count(": OK\n") == 4
        run(examples("install", "One member")[0])
        assert_serves_and_helps(run)
        assert run("for page in /usr/share/man/man1/etcd*; do mandoc -T lint -W warning $page; done") == ""
        assert {"ENVIRONMENT", "FILES", "EXAMPLES"} <= set(run("mman -T ascii etcd | sed 's/.\\x08//g'").splitlines())
        assert "ready to serve" in run("journalctl --sync && journalctl -t etcd")


def test_the_tar_archive_serves(tmp_path):
    with booted(tmp_path) as run:
        run("".join(examples("install", "From the tar archive")))
        assert_serves_and_helps(run)


def test_the_tar_archive_serves_with_what_systemd_219_knows_of_the_unit(tmp_path):
    unit = "/etc/systemd/system/etcd.service"
    older = f"sed -i -nE '/^(\\[|({'|'.join(KEYS_OF_219)})=)/p' {unit}\nsed -i /=strict/d {unit}\n"
    with booted(tmp_path) as run:
        run(examples("install", "From the tar archive")[0].replace("systemctl enable", older + "systemctl enable"))
        assert "StateDirectory" not in run("systemctl cat etcd")
        assert run("etcdctl put a b; systemctl restart etcd; etcdctl get a") == "OK\na\nb\n"


def test_the_package_upgrades_one_that_had_the_version_of_etcd(tmp_path):
    shell(f"""dpkg-deb --raw-extract {shipped("*.deb")} earlier
        sed -i 's/^Version: .*/Version: {EARLIER}/' earlier/DEBIAN/control
        dpkg-deb -Znone --build earlier earlier.deb""", cwd=tmp_path)
    with booted(tmp_path) as run:
        run.copy(tmp_path / "earlier.deb")
        run("apt-get install ./earlier.deb && echo ETCD_MAX_WALS=7 >>/etc/etcd/etcd.conf")
        run("systemctl enable --now etcd && etcdctl put a b && systemctl stop etcd")
        assert "1 upgraded" in run("apt-get install ./swift-etcd_*.deb")
        assert run("systemctl start etcd && etcdctl get a && tail -1 /etc/etcd/etcd.conf") == "a\nb\nETCD_MAX_WALS=7\n"


def test_data_of_debians_etcd_survives_root_a_purge_and_a_kill(tmp_path):
    with booted(tmp_path) as run:
        run("""apt-get install --no-install-recommends etcd-server etcd-client; systemctl stop etcd
            echo ETCD_DATA_DIR=/srv/etcd >>/etc/default/etcd
            systemd-run --unit by-hand --service-type=notify etcd --data-dir /srv/etcd
            etcdctl put a b; systemctl stop by-hand
            apt-get install ./swift-etcd_*.deb; etcd --check; systemctl start etcd; systemctl stop etcd
            apt-get purge '~c'; test -d /var/lib/etcd/default/member; systemctl is-enabled etcd
            etcdutl defrag --data-dir /srv/etcd
            systemctl start etcd; systemctl kill --signal=KILL etcd""")
        assert eventually(lambda: run("etcdctl get a || true"), 60) == "a\nb\n"


def test_the_check_and_systemd_agree_on_what_the_sandbox_allows(tmp_path):
    with booted(tmp_path) as run:
        run("""apt-get install ./swift-etcd_*.deb
            install -d -o etcd /var/log/etcd
            echo ETCD_AUDIT_LOG=/var/log/etcd/audit >>/etc/etcd/etcd.conf""")
        line = re.search("add `(.*?)`", run("! etcd --check"))[1]
        run("! systemctl start etcd")
        run(f"""mkdir /etc/systemd/system/etcd.service.d
            printf '[Service]\\n{line}\\n' >/etc/systemd/system/etcd.service.d/override.conf
            etcd --check; systemctl daemon-reload; systemctl restart etcd; etcdctl put a b""")


def test_the_unit_copies_the_archive_to_s3_and_the_manual_brings_it_back(tmp_path):
    archive_on = next(commands for heading, _, commands in blocks("archive") if heading == "Turn it on")
    (fetch,) = examples("offsite", "Bring the cluster back")
    with booted(tmp_path) as run:
        # The client is Debian's rclone, which is too old to be the server.
        run.copy(shutil.which("rclone"))
        run(f"mkdir /srv/s3; systemd-run ./{shlex.join(serve_command('/srv/s3', '127.0.0.1:9000'))}")
        run.write("rclone.conf", rclone_conf("127.0.0.1:9000"))
        run(examples("install", "One member")[0] + archive_on + "echo INTERVAL=1s >>/etc/etcd/etcd.conf")
        run(examples("offsite", "Turn it on")[0] + "etcdctl put a b; touch --date='2 seconds' archived")
        run.until("test /srv/etcd-archive/copied -nt archived")
        run("systemctl stop etcd")
        run("rm -r /var/lib/etcd/* /srv/etcd-archive/*\n" + "".join(restore_steps(fetch)))
        assert run("etcdctl get a") == "a\nb\n"
        run("apt-get remove swift-etcd; ! systemctl is-active etcd-archive-copy")


def test_lintian_accepts_the_package():
    shell(f"lintian --allow-root --fail-on error,warning {shipped('*.deb')}")


@pytest.mark.parametrize(("name", "unpack", "folder"), [
    ("*.deb", "dpkg-deb --extract {} .", "usr/share/doc/swift-etcd"),
    ("*.tar.gz", "tar --extract --strip-components=1 --file {}", ".")], ids=["package", "archive"])
def test_licences_versions_changelog_and_chart_come_with_the_programs(name, unpack, folder, tmp_path):
    shell(unpack.format(shipped(name)), cwd=tmp_path)
    docs = tmp_path / folder
    assert "GNU LESSER GENERAL PUBLIC LICENSE" in (docs / "LGPL-2.1").read_text()
    assert "The SwiftLog Project" in (docs / "copyright").read_text()
    with_versions = set(re.findall(r"^(\S+) \d\S+$", (docs / "libraries").read_text(), re.MULTILINE))
    assert {"glibc", "openssl", "lmdb", "lz4", "zlib", "swift-log", "swift-protobuf", "Swift"} <= with_versions
    assert "1.3.0" in (docs / "docs/CHANGELOG.md").read_text()
    pictures = re.findall(r"!\[.*?\]\((.*?)\)", (docs / "README.md").read_text())
    assert pictures and all((docs / picture).is_file() for picture in pictures)
