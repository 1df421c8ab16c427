"""The pages of docs/operating, every command as it is written there, on machines that are folders of their own."""


import pytest

from framework.commands.pages import MACHINES, PLACES, blocks, on, run_on_machines, section, walk, with_tls
from framework.host.rights import needs_namespaces


def script(pages, is_secure):
    """The pages as one script: every block, and a key that was written after the first start is still there."""
    ask = "ETCDCTL_API=3 etcdctl --endpoints=10.0.0.11:2379"
    keep, check = f"{ask} put kept value\n", f"[ \"$({ask} get kept --print-value-only)\" = value ]\n"
    yield MACHINES
    if is_secure:
        yield with_tls() + "export ETCD_AUTO_COMPACTION_RETENTION=1h\n"
        keep += "".join(f"{ask} {step}\n" for step in (
            "user add root --no-password", "user grant-role root root", "auth enable"))
    is_kept = False
    for page in pages:
        for heading, place, commands in blocks(page):
            for machines in PLACES.get(place, [place.removeprefix("on ")]):
                yield f"echo '== {page}, {heading}: {machines}'\non {machines} <<'BLOCK'\n{commands}BLOCK\n"
                if not commands.endswith("systemctl stop etcd\n") and "snapshot restore" not in commands:
                    yield (check if is_kept else keep) + f"{ask} put changed value\n"
                    is_kept = True
    yield "echo '== the end'\n"


@needs_namespaces
@pytest.mark.slow
@pytest.mark.parametrize("is_secure", [False, True], ids=["plain", "as the checklist asks"])
def test_every_command_of_the_pages_on_operations_works_in_its_order(is_secure):
    pages = ["install", "monitoring", "backup", "upgrade", "space", "members"]
    run_on_machines(script(pages, is_secure))


@needs_namespaces
def test_the_leadership_moves_and_a_learner_votes_once_it_is_promoted():
    (move,) = section("members", "Move the leadership")
    add, start, promote, _ = section("members", "Grow and shrink")
    leads = "curl --silent http://10.0.0.{}:2379/metrics | grep -x 'etcd_server_is_leader 1'\n".format
    is_learner = "etcdctl member list | grep 'etcd4, .*, {}$'\n".format
    walk("", move.replace("etcd2", "etcd3"), leads(13), move, leads(12), move, leads(12),
         add, start, is_learner("true"), promote, is_learner("false"))


@needs_namespaces
def test_the_timer_saves_a_backup_even_without_space_and_deletes_none():
    fire = on("etcd1", """PATH=$OURS:$PATH
        $(sed -n 's/^ExecStart=//p' /etc/systemd/system/etcd-backup.service) || touch failed\n""")
    verify = """mount -t tmpfs tmpfs /run
        systemd-analyze verify /etc/systemd/system/etcd-backup.{service,timer} &>complaints
        if grep etcd-backup complaints; then exit 1; fi
        """
    no_space = """curl --fail 10.0.0.11:2379/v3/maintenance/alarm -d '{"action":1,"memberID":1,"alarm":"NOSPACE"}'\n"""
    age = "touch --date='8 days ago' /var/backups/etcd/old.db\n"
    walk("", *section("backup", "Back up every hour"), on("etcd1", verify + "\n"),
         age, fire, "[ ! -e failed -a -e /var/backups/etcd/old.db ]\netcdutl snapshot status /var/backups/etcd/2*\n",
         "rm /var/backups/etcd/2*\n", no_space, fire, "rm failed\netcdutl snapshot status /var/backups/etcd/2*\n",
         "crash etcd1\nexport ETCDCTL_COMMAND_TIMEOUT=100ms\n", fire, "ls failed /var/backups/etcd/old.db\n")


@needs_namespaces
def test_doctor_tells_what_the_checklist_asks_for_until_it_is_there():
    def missing(*words):
        """Doctor ends with 0 all the same."""
        counted = f"etcdctl doctor | tee report\n[ $(grep -c ^missing: report) = {len(words)} ]\n"
        return counted + "".join(f"grep '^missing: .*{each}' report\n" for each in words)

    restart = on("on every machine, one after the other", "systemctl stop etcd\nsystemctl start etcd\n")
    walk("", missing("backup", "compacted", "anybody"), "etcdctl compaction 2\n", missing("backup", "anybody"),
         *section("backup", "Back up"), missing("anybody"), restart, "is_whole early\n", missing("anybody"),
         "for file in /var/lib/etcd/*/member/backed-up; do date --date='27 hours ago' +%s >$file; done\n",
         restart, "is_whole early\n", missing("no backup for 27 hours", "anybody"),
         "etcdctl user add root:pw\netcdctl auth enable\nexport ETCDCTL_USER=root:pw\n", missing("backup"))


@needs_namespaces
def test_under_tls_the_timer_saves_a_backup_and_doctor_mends_a_peer_url_without_tls():
    fire = "env -i PATH=$OURS:/bin $(sed -n 's/^ExecStart=//p' /etc/systemd/system/etcd-backup.service)\n"
    add, start, promote, _ = section("members", "Grow and shrink")
    mend = """{ etcdctl doctor || true; } | grep -o 'etcdctl .*member update.*' >advice
        bash advice
        """
    walk(with_tls(), *section("backup", "Back up every hour"), on("etcd1", fire),
         "etcdutl snapshot status /var/backups/etcd/2*\n", add.replace("$scheme", "http"), mend, start, promote)
