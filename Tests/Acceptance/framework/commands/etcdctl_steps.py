"""What `etcdctl_commands_test` types."""

import dataclasses

# Why ours says something else than an older tool.
DIFFERS = {
    "headers": "3.6 prints no revision in the header lines of `fields` where there is none",
    "hashkv": "3.6 adds the revision of the hash",
    "status": "3.6 adds storage version, space in use, quota and downgrade",
    "health": "3.5 prints it on standard output, and looks at the alarms",
    "tables": "3.7, and Debian's builds since 3.5, draw tables with lines",
    "defrag": "3.6 says how long it took",
    "below": "a command that does not exist is an error for ours, also below another one (etcd: help, status 0)",
    "new": "the command, flag or field is newer than that tool",
    "help": "3.7 lays its help out anew; a mistake is said once, and what may have been meant",
    "moved": "etcdutl answers here",
    "names": "3.5 names the answers of a transaction as protobuf does",
    "events": "3.7 adds CancelReason. It also prints null for no events, which would break `jq .Events[]`",
    "learner": "3.6 says that the new member is a learner",
    "argument": "3.7 names the argument that is missing",
}


@dataclasses.dataclass
class Step:
    """A command, and where a tool differs: the reason by the tool's name in the test, or by `all`. There ours ends
    with `status` and prints `prints`; None: whatever it prints."""

    line: str
    stdin: str = ""
    differs: dict = dataclasses.field(default_factory=dict)
    status: int = 0
    prints: str = None


def old(line, reason, status=0, prints=None, stdin=""):
    """Differs from 3.4 only."""
    return Step(line, stdin, {"3.4": reason}, status, prints)


def new(line, reason, status=0, prints=None, stdin=""):
    """Differs from all."""
    return Step(line, stdin, {"all": reason}, status, prints)


def in_formats(*lines, formats=("simple", "json", "fields")):
    return [Step(f"{line} -w {form}") for form in formats for line in lines]


KV = [
    *in_formats(
        "put foo bar", "put foo baz --prev-kv", "put foo1 1", "put foo2 2", "put --ignore-value foo",
        "put --ignore-lease missing x", "get foo", "get foo --rev=2", "get foo --rev=999", "get fo --prefix",
        "get foo foo2", "get foo --from-key --limit=2", "get --prefix fo --keys-only",
        "get fo --prefix --sort-by=MODIFY --order=DESCEND", "get fo --prefix --print-value-only",
        "get foo --consistency=s", "get nothing", "del foo1 --prev-kv", "del nothing", "del fo --prefix",
        "del x --from-key"),
    *[Step(line) for line in (
        "get",
        "get a b --prefix", "get a --prefix --from-key", "get a --consistency=x", "get a --order=up",
        "get a --sort-by=size", "put", "del", "del a b c",
        "del a --prefix --from-key",
        "put a b --lease=zz", "put a b --lease=1234", "get foo -w xml", "get foo --hex", "compaction",
        "compaction x", "compaction 3", "compaction 3", "compaction 9999", "compact 4 --physical", "get foo --rev=2")],
    old("get --prefix fo --count-only", "new", status=128, prints=""),
    old("get --prefix fo --count-only -w fields", "new"),
    old("get a --keys-only --count-only", "new", status=128, prints=""),
    Step("put piped", stdin="line 1\nline 2\n"),
    Step("get piped"),
    Step("get piped --hex"),
    Step("txn", 'value("piped") = "v"\n\nput k v2\nget k\n\nput k "v w"\nget k\ndel nothing\n\n'),
    old("txn -w json", "names", stdin='create("k") > "0"\nmod("k") > "0"\nversion("k") = "1"\n\nput k w\n\n\n'),
    Step("txn -w fields", "\nput a 1\nget a\nput b 2\nget a --prefix\n\n\n"),
    Step("txn", "\nput a 1\nput a 2\n\n\n"),
    Step("txn", 'bad("k") = "v"\n\n\n\n'),
    Step("txn x"),
]

LEASES = [
    Step("lease grant 100"),
    Step("put leased v --lease={lease}"),
    *in_formats(
        "lease timetolive {lease}", "lease timetolive {lease} --keys", "lease list", "lease keep-alive --once {lease}"),
    *in_formats("lease grant 100", "lease revoke {lease}", "lease timetolive {lease}"),
    *[Step(line) for line in (
        "lease grant", "lease grant x", "lease revoke", "lease revoke zz", "lease revoke 1234", "lease timetolive zz",
        "lease timetolive 1234", "lease keep-alive", "lease keep-alive 1234", "lease keep-alive --once 1234",
        "lease list -w table")],
]

CLUSTER = [
    Step("member list"),
    Step("member list -w json"),
    new("member list -w fields", "headers"),
    new("member list -w table", "tables"),
    new("member add m2 --peer-urls=http://127.0.0.1:1 --learner", "learner"),
    Step("member list"),
    Step("member promote {member}"),
    Step("member update {member} --peer-urls=http://127.0.0.1:2"),
    Step("member remove {member}"),
    # Not the URL from before: etcd makes the same id of it within a second, and refuses a removed one.
    Step("member add m2 --peer-urls=http://127.0.0.1:3 --learner -w json"),
    *[Step(line) for line in (
        "member add", "member add a http://x", "member add a", "member add a --peer-urls=foo", "member remove",
        "member remove zz", "member remove 1234", "member update 1234", "member promote zz", "move-leader",
        "move-leader zz", "move-leader 1234", "alarm list", "alarm list x", "alarm disarm", "alarm disarm x",
        "alarm list -w json", "alarm disarm -w json")],
    old("endpoint health", "health", prints="ENDPOINT is healthy: successfully committed proposal: took = T\n"),
    Step("endpoint health -w json"),
    new("endpoint status", "status"),
    new("endpoint status -w json", "status"),
    new("endpoint hashkv", "hashkv"),
    new("defrag", "defrag", prints="Finished defragmenting etcd member[ENDPOINT]. took T\n"),
    new("snapshot save {folder}/saved.db", "new", prints="Snapshot saved at FOLDER/saved.db\n"),
    new("snapshot save", "argument", status=128, prints=""),
    new("snapshot status {folder}/saved.db", "moved"),
    new("snapshot restore {folder}/saved.db --data-dir={folder}/restored", "moved", prints=""),
    new("downgrade validate", "new", status=128, prints=""),
]

ACCESS = [
    *[Step(line) for line in (
        "role add r1", "role add r1", "role grant-permission r1 read a b",
        "role grant-permission r1 readwrite k --prefix",
        "role grant-permission r1 write k2 --from-key", "role grant-permission r1 read one", "role get r1",
        "role get r1 -w json", "role get r1 -w fields", "role list", "role list -w json", "role list -w fields",
        "role get nope", "user add u1:pw", "user add u2 --no-password", "user grant-role u1 r1", "user get u1",
        "user get u1 --detail", "user get u1 -w json", "user list", "user list -w json", "user revoke-role u1 r1",
        "user delete u1", "user delete u2", "user get nope", "role revoke-permission r1 a b",
        "role revoke-permission r1 one", "role revoke-permission r1 k --prefix",
        "role revoke-permission r1 k2 --from-key", "role delete r1")],
    Step("user add u3 --interactive=false", "secret\n"),
    Step("user passwd u3 --interactive=false", "other\n"),
    *[Step(line) for line in (
        "role add", "role get", "role list x", "role grant-permission r1", "role grant-permission r1 foo bar",
        "role revoke-permission r1", "user add", "user add :x", "user delete", "user grant-role x",
        "user revoke-role x",
        "auth enable x", "auth enable")],
    old("auth status", "new", prints="Authentication Status: false\nAuthRevision: N\n"),
]

OTHERS = [
    *[Step(line) for line in (
        "lock", "elect", "elect a", "elect a b -l", "lock l1 echo held", "watch", "watch foo --",
        "watch foo bar --prefix", "watch foo --rev=2", "make-mirror", "make-mirror a b",
        "check perf --load q", "check datascale --load q")],
    new("watch foo --rev=2 -w json", "events", status=5, prints=(
        '{"Header":{"cluster_id":ID,"member_id":ID,"raft_term":N},"Events":[],"CompactRevision":4,"Canceled":true,'
        '"Created":false,"CancelReason":""}\n')),
    new("version", "new", prints="etcdctl version: 3.7.5\nAPI version: 3.7\n"),
    new("nosuch", "help", status=1, prints=""),
    new("membr list", "help", status=1, prints=""),
    new("member lits", "below", status=1, prints=""),
    new("get --prefx a", "help", status=1, prints=""),
    new("get -z a", "help", status=1, prints=""),
]

# Lines of a shell, which all run at once: $E is the tool with its endpoint $EP, $T the tool alone, $D a folder.
REVISION = "sed 's/.*revision\":\\([0-9]*\\).*/\\1/'"
SCRIPTS = [
    "$E lock s1 -- sh -c 'echo ${ETCD_LOCK_KEY%/*} ${ETCD_LOCK_REV:+revision}; exit 7' || echo failed",
    "$E lock s2 /no/such; echo $?; $E lock s2 nosuchprogram; echo $?",
    "timeout -s INT 3 $E lock s3 | sed 's|/.*||'; echo ${PIPESTATUS[0]}; $E get s3 --prefix",
    "timeout -s TERM 3 $E elect s4 me | sed 's|/.*||'; echo ${PIPESTATUS[0]}; $E get s4 --prefix",
    "($E elect s5 me >/dev/null & p=$!; sleep 1; timeout -s INT 3 $E elect -l s5 | sed 's|/.*||'; kill $p; wait $p)",
    f"r=$($E put w1 'a b\"c' -w json | {REVISION}); $E del w1 >/dev/null; timeout -s INT 3 $E watch w1 --rev=$r -- "
    "sh -c 'env | grep ^ETCD_WATCH_[EKV] | sort'; echo $?",
    f"r=$($E put w2 1 -w json | {REVISION}); $E put w2 2 >/dev/null; $E watch w2 --rev=$r -- false; echo $?",
    f"export ETCDCTL_WATCH_KEY=w3; r=$($E put w3 1 -w json | {REVISION}); "
    "timeout -s INT 3 $E watch --rev=$r -- echo seen; echo $?",
    f"r=$($E put w4 1 -w json | {REVISION}); "
    "(echo watch w4 --rev=$r; echo bogus; echo watch; echo; sleep 2) | $E watch -i; echo $?",
    "for i in 1 2 3; do $E put m1/$i $i; done >/dev/null; (sleep 2; $E put m1/4 4; $E del m1/1) >/dev/null & "
    "timeout -s INT 5 $E make-mirror $EP --prefix=m1/ --dest-prefix=m2/; echo $?; wait; $E get m2/ --prefix",
    "$E put m3 1 >/dev/null; timeout 5 $E make-mirror $EP --prefix=m3 --no-dest-prefix; echo $?",
    "$E make-mirror $EP --no-dest-prefix --dest-prefix=a; echo $?",
    "k=$'b1\\x1b]0;x\\x07\\xff'; printf 'a\\x00b\\xff\\n\\x1b[31m' | $E put \"$k\"; $E get \"$k\" | od -c; "
    "$E get \"$k\" --hex; $E get \"$k\" -w fields | grep -E 'Key|Value'; $E get \"$k\" -w json | grep -o '\"key.*kv'",
    "$E put /etcdctl-check-datascale/x 1; $E check datascale; echo $?",
    "$E snapshot save $D/s.db >/dev/null; $T snapshot restore $D/s.db --data-dir=$D/r 2>/dev/null; echo $?; "
    "ls -I format -I bump $D/r/member; $T snapshot restore $D/s.db --data-dir=$D/r >/dev/null 2>&1; echo $?; "
    "$T defrag --data-dir=$D/r >/dev/null 2>&1; echo $?",
    "$T --endpoints=$EP --cacert= get a; echo $?; $T --endpoints=https://$EP --cacert=/no get a; echo $?",
    "$T --endpoints=https://$EP --cert=/no get a; echo $?",
]

STEPS = KV + LEASES + CLUSTER + ACCESS + OTHERS
