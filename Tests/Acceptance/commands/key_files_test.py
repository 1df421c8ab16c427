"""`etcdctl export`, `diff` and `import`, on our server and on etcd."""

import base64
import codecs
import json
import os
import random
import subprocess

import pytest

from framework.backup.undoing import command, empty_store, shared_store, started
from framework.commands.terminal import Terminal
from framework.faults.advice import shell
from framework.members.servers import OURS, REAL

__all__ = ["empty_store", "shared_store"]

FILE = """\
prefix: /app/
keys:
  '0777': '1.10'
  binary: !!binary AP8=
  db/host: db.example.org:5432
  empty: ''
  greeting: 'Grüße 🙂'
  json: '{"a": "it''s"}'
  nginx.conf: |
    server {

      listen 80;
    }
  switch: 'on'
  windows: "\\
    a\\r\\n\\
    b "
...
"""
PAIRS = {
    b"0777": b"1.10", b"binary": b"\0\xff", b"db/host": b"db.example.org:5432", b"empty": b"",
    b"greeting": "Grüße 🙂".encode(), b"json": b'{"a": "it\'s"}', b"nginx.conf": b"server {\n\n  listen 80;\n}\n",
    b"switch": b"on", b"windows": b"a\r\nb "}

MEASURE = ("import os, sys; _, status, used = os.wait4(os.spawnv(os.P_NOWAIT, sys.argv[1], sys.argv[1:]), 0)\n"
           "print([os.waitstatus_to_exitcode(status), used.ru_maxrss], file=sys.stderr)")


def values(store):
    return {key.removeprefix(b"/app/"): value for key, (value, _) in store.pairs().items()}


@pytest.fixture
def saved(tmp_path):
    def save(content, name="keys.yaml"):
        (tmp_path / name).write_bytes(content if isinstance(content, bytes) else content.encode())
        return tmp_path / name
    return save


def test_an_export_has_text_as_text_and_no_key_with_a_lease(store):
    for key, value in PAIRS.items():
        store.put(b"/app/" + key, value)
    store.put(b"/app/lock", b"", store.lease())
    assert store.run("export", "/app/") == (FILE, "left out 1 key with a lease\n")
    assert "is compacted" in "".join(store.run("export", "/app/", "--rev=1", status=1))


def test_any_bytes_come_back_also_by_another_reader_of_yaml(store, saved):
    chance = random.Random(1)
    pieces = [*(bytes([each]) for each in b" \n\n\t\r#:-?'\"\\|&*!%a0.\0\xff\x7f"), b"null", b"...", b"---", b"x" * 600,
              *(each.encode() for each in "\u00e9\u0085\u00a0\u2028\ufeff\uffff\U0001f642")]

    def draw():
        return b"".join(chance.choices(pieces, k=chance.choice([0, 1, 2, 3, 5, 8])))

    pairs = {draw(): draw() for _ in range(1500)}
    for key, value in pairs.items():
        store.put(b"/app/" + key, value)
    text = subprocess.run([*store.tool, "export", "/app/"], capture_output=True, check=True).stdout
    assert not any(line != line.rstrip(b" \t") for line in text.split(b"\n"))
    reader = ("import sys, yaml; keys = yaml.safe_load(sys.stdin.buffer)['keys']\n"
              "print(sorted([(x.encode() if isinstance(x, str) else x).hex() for x in p] for p in keys.items()))")
    read = subprocess.run(["/usr/bin/python3", "-c", reader], input=text, capture_output=True, check=True).stdout
    assert read.decode().strip() == str(sorted([key.hex(), value.hex()] for key, value in pairs.items()))
    store.delete()
    subprocess.run([*store.tool, "import", saved(text), "--yes"], capture_output=True, check=True)
    assert values(store) == pairs


@pytest.mark.parametrize("end", [b"\r\n", b" \n", b"\t\n"])
def test_each_line_of_a_value_is_one_line_of_the_file(store, end):
    def exported(middle):
        store.put(b"/app/text", b"".join(b"  line %d" % each + end for each in [*range(100), middle, *range(99)]))
        return store.run("export", "/app/")[0].splitlines()

    before, after = exported(1), exported(2)
    assert len(before) == len(after) == 204 and sum(a != b for a, b in zip(before, after)) == 1


CAPTURED = ("Script started on 2027-01-09 10:00:00+00:00\n\x1b[?2004h[ann@host ~]$ etcdctl export /app/\n\x1b[?2004l\r"
            "Password: \n%sleft out 1 key with a lease\n\x1b[?2004h[ann@host ~]$ exit\n")


@pytest.mark.parametrize("content", [
    (CAPTURED % FILE).replace("\n", "\r\r\n").encode(),
    FILE.replace("\n", "\r\n").encode(), codecs.BOM_UTF8 + FILE.encode(), FILE.encode("utf-16"),
    ("# reviewed\n---\n" + FILE.replace("'0777': '1.10'", "0777: 1.10").replace("'on'", "on  # sic")
     .replace("empty: ''", "empty:").removesuffix("\n...\n")).encode()],
    ids=["captured", "crlf", "bom", "utf-16", "typed"])
def test_a_file_as_people_save_it_gives_the_same_keys(store, saved, content):
    assert "wrote 9 keys in 1 transaction\n" in store.run("import", saved(content), "--yes")[0]
    assert values(store) == PAIRS


@pytest.mark.parametrize(("content", "error"), [
    ("keys:\n  a: 1\n  b: 2\n  'a': 3\n", 'line 4: the key "a" is also in line 2'),
    ("keys:\n\ta: 1\n", "line 2: found character that cannot start any token; look for a tab"),
    ("keys:\n  a: 1\n   b: 2\n", "line 3: "),
    ("keys:\n  a: 1\n<<<<<<< HEAD\n  b: 2\n=======\n", "line 3: git has left a merge conflict"),
    ("<<<<<<< HEAD\nprefix: /app/\n", "line 1: git has left a merge conflict"),
    ('{"keys": {\n<<<<<<< HEAD\n', "line 2: git has left a merge conflict"),
    ("keys:\n  a: 1\n  color: #ff0000\n  b: 2\n", "line 3: # begins a comment"),
    ("keys:\n  'ä #b': pass #word\r\n", "line 2: # begins a comment"),
    ("keys:\n  a: 1\n...\n  b: 2\n", "line 4: this stands behind the line `...`"),
    ("prefix=/other/\nkeys:\n  a: 1\n", "this is no file of etcdctl export"),
    ("ignore: [a]\nkeys:\n  a: 1\n", 'line 3: `ignore:` names the key "a" too'),
    ("ignore:\n  - */password\nkeys:\n", "line 2: "),
    ('{"keys": {"a": "1",\n"b": "2"', "line 2: the JSON ends too early"),
    ('{"keys": {"a": "1"}}\n,"b": "2"}}', "line 2: this stands behind the end of the JSON"),
    ('{"keys": {"a": "\\ud83d"}}', "line 1: a string is no Unicode text"),
    ('{"header": {"revision": 2}, "count": 1}', "--count-only"),
    ("keys:\n  a: 1\n  db:\n    host: x\n", "line 4: a value is a list or a map"),
    ("keys:\n  a: 1\n  password: &x\n", "line 3: a text that begins with &, * or ! has to be in quotes"),
    ("keys:\n  a: 1\nb: 2\n", 'line 3: "b" is no field'),
    ("keys:\n  a: 1\n  b: Grüße\n".encode("latin-1"), "line 3: invalid leading UTF-8 octet; save the file as UTF-8"),
    ("keys:\n  a: 1\n---\nkeys:\n  b: 2\n", "line 3: a second document"),
    ("", "this is no file of etcdctl export")])
def test_a_bad_file_names_its_line_and_changes_nothing(store, saved, content, error):
    assert error in store.run("import", saved(content), "/app/", "--yes", status=1)[1]
    assert values(store) == {}


def test_an_import_deletes_only_when_asked_spares_leases_and_can_be_undone(store, saved):
    for key in b"same", b"changed", b"extra":
        store.put(b"/app/" + key, b"old")
    for key in b"lock", b"registration":
        store.put(b"/app/" + key, b"old", store.lease())
    before, text = values(store), "prefix: /staging/\nkeys:\n  same: old\n  changed: new\n  added: new\n"
    plan, said = store.run("import", saved(text), "/app/")
    assert plan.endswith("1 to create, 1 to change, 0 to delete, 1 unchanged\n") and "--yes" in said
    assert "may be cut off" in said and "cut off" not in store.run("import", saved(text + "...\n"), "/app/")[1]
    assert "may be cut off" in store.run("import", saved(text), "/app/", "--delete", "--yes", status=1)[1]
    assert values(store) == before
    output = store.run("import", saved(text + "...\n"), "/app/", "--delete", "--yes")[0]
    assert values(store) == {
        b"same": b"old", b"changed": b"new", b"added": b"new", b"lock": b"old", b"registration": b"old"}
    shell(command(output, "to undo this"))
    assert values(store) == before


def test_nothing_is_written_if_a_key_changes_after_the_plan(store, saved):
    terminal = Terminal(*store.tool, "import", saved(FILE))
    terminal.read(b"[y/N]", 60)
    store.put(b"/app/switch", b"theirs")
    terminal.type("y")
    terminal.read(b"9 keys could not be written", 60)
    assert values(store) == {b"switch": b"theirs"}


@pytest.mark.parametrize(("count", "transactions"), [(128, "1 transaction"), (129, "2 transactions")])
def test_it_says_beforehand_if_one_transaction_is_not_enough(store, saved, count, transactions):
    file = saved("keys:\n" + "".join(f"  /app/{each}: v\n" for each in range(count)))
    assert ("does not fit in one transaction" in store.run("import", file)[1]) == (count > 128)
    assert f"wrote {count} keys in {transactions}\n" in store.run("import", file, "--yes")[0]


def test_a_value_that_is_too_large_stops_the_import_before_it_begins(store, saved):
    file = saved(f"keys:\n  a: v\n  large: {'x' * 1_600_000}\n")
    assert '"/app/large" with its value exceeds' in store.run("import", file, "/app/", "--yes", status=1)[1]
    assert values(store) == {}


@pytest.mark.parametrize("binary", [OURS, REAL], ids=["ours", "etcd"])
def test_a_plan_raises_no_alarm_near_the_quota(saved, binary):
    with started(binary, "--quota-backend-bytes=1000000") as full:
        full.run("import", saved(f"keys:\n  large: {'x' * 1_200_000}\n"))
        assert full.run("alarm", "list")[0] == ""


def test_the_json_of_get_and_of_the_earlier_console_is_read(store, saved):
    store.put(b"/app/a", b"1")
    of_get = saved(store.run("get", "/app/", "--prefix", "-wjson")[0])
    store.delete()
    store.run("import", of_get, "--yes")
    earlier = '{"prefix":"L29sZC8=","kvs":[\n{"key":"L29sZC9i","value":"Mg=="},\n{"key":"L29sZC9j","lease":"7"}\n]}\n'
    store.run("import", saved(earlier), "/app/", "--yes")
    assert values(store) == {b"a": b"1", b"b": b"2"}


def test_an_export_is_read_as_a_terminal_has_shown_it(store, saved):
    for key, value in PAIRS.items():
        store.put(b"/app/" + key, value)
    store.put(b"/app/lock", b"", store.lease())
    shown = Terminal(*store.tool, "export", "/app/").finish()[1]
    store.delete()
    store.run("import", saved(shown), "--delete", "--yes")
    assert values(store) == PAIRS


def consul(start="", **more):
    return [{"key": start + key.decode(), "flags": 0, "value": base64.b64encode(value).decode(), **more}
            for key, value in PAIRS.items()]


def of_get(store, *flags):
    for key, value in PAIRS.items():
        store.put(b"/app/" + key, value)
    text = store.server.etcdctl("get", "/app/", "--prefix", "-wjson", *flags)[1]
    store.delete()
    return text


JSON_FORMS = {
    "consul": lambda _: json.dumps(consul(), indent="\t") + "\n",
    "consul, in place": lambda _: json.dumps(consul("/app/", namespace="default"), indent="\t").encode("utf-16"),
    "consul's HTTP API": lambda _: json.dumps(
        [{"LockIndex": 0, "Key": each["key"], "Flags": 0, "Value": each["value"] or None} for each in consul()]),
    "get": of_get,
    "get --hex": lambda store: of_get(store, "--hex", "--order=DESCEND"),
    "get through jq": lambda store: codecs.BOM_UTF8 + json.dumps(json.loads(of_get(store)), indent=2).encode(),
    "get, captured": lambda store: CAPTURED.replace("\n", "\r\n") % ('{"level":"warn","attempt":0}\n' + of_get(store)),
    "several gets": lambda store: "".join(
        json.dumps({"header": {}, "kvs": [each], "count": 1}) + "\n" for each in json.loads(of_get(store))["kvs"])
    + '{"header":{"revision":3}}\n',
}


@pytest.mark.parametrize("form", JSON_FORMS)
def test_json_is_read_in_each_form_that_its_programs_print(store, saved, form):
    file = saved(JSON_FORMS[form](store))
    store.put(b"/app/extra")
    store.run("import", file, "/app/", "--delete", "--yes")
    assert values(store) == PAIRS


def test_json_is_not_taken_for_yaml(store, saved):
    """The long value crosses several portions of the reader."""
    keys = {"emoji": "🙂\u2028\x7f/", "k" * 2000: "é" * 200_000, "tab\t": ""}
    store.run("import", saved(json.dumps({"prefix": "/app/", "keys": {**keys, "port": 80}}, indent="\t")), "--yes")
    assert values(store) == {key.encode(): value.encode() for key, value in {**keys, "port": "80"}.items()}
    assert "flags" in store.run("import", saved(json.dumps(consul(flags=42))), "/app/")[1]


@pytest.mark.parametrize(("head", "words", "error"), [
    ("prefix: /staging/\n", ["/app"], "ends with a slash"), ("prefix: /staging\n", ["/app/"], "ends with a slash"),
    ("prefix: /staging/\n", [""], "ends with a slash"), ("", ["/app"], "does not end with a slash"),
    ("prefix: /staging\n", ["/app", "--delete"], "--delete needs a prefix that ends"),
    ("", ["", "--delete"], "--delete needs a prefix"), ("", ["--delete"], "--delete needs a prefix"),
    ("prefix: /app\n", ["FILE"], "import takes one file"), ("", ["FILE", "FILE"], "import takes one file")])
def test_a_prefix_that_looks_like_a_slip_is_refused(store, saved, head, words, error):
    revision = store.put(b"/app/old")
    file = saved(head + "keys:\n  db/host: x\n...\n")
    words = [file if each == "FILE" else each for each in words]
    assert error in store.run("import", file, *words, "--yes", status=128)[1]
    assert store.read().header.revision == revision


@pytest.mark.parametrize("value", ["old", "new"])
def test_a_key_of_the_file_that_has_a_lease_fails_the_import(store, saved, value):
    store.put(b"/app/lock", b"old", store.lease())
    for flags in [], ["--yes"]:
        error = store.run("import", saved(f"keys:\n  a: 1\n  lock: {value}\n"), "/app/", *flags, status=1)[1]
        assert 'with a lease: "/app/lock"' in error and values(store) == {b"lock": b"old"}


def test_a_plan_shows_every_changed_line_and_all_of_a_long_one(store, saved):
    lines = [f"line {each};" for each in range(300)]
    store.put(b"/app/long", b"a" + b"-" * 200 + b"a")
    store.put(b"/app/text", "\n".join(lines).encode())
    lines[1], lines[250] = "first ", "ssl_verify_client off;"
    keys = {"long": "b" + "-" * 200 + "b", "text": "\n".join(lines), "new": "\n".join(lines)}
    plan = store.run("import", saved(json.dumps({"keys": keys})), "/app/")[0].splitlines()
    assert plan.count("    + ssl_verify_client off;") == plan.count('    + "first "') == 2
    assert "    - line 250;" in plan and f"    + {keys['long']}" in plan and "      line 100;" not in plan


def test_diff_compares_files_prefixes_revisions_and_clusters(store, saved):
    file = saved(FILE)
    store.run("import", file, "--yes")
    assert store.run("diff", file) == ("", "")
    revision = store.put(b"/app/lock", b"", store.lease())
    store.put(b"/app/nginx.conf", b"server {\n\n  listen 443;\n}\n")
    store.put(b"/app/new", b"1")
    store.delete(b"/app/switch")
    lines = ["+ new: '1'", "  nginx.conf: |", "    server {", "  ", "-     listen 80;", "+     listen 443;", "    }",
             "- switch: 'on'"]
    changed = saved(store.run("export", "/app/")[0], "changed.yaml")
    for words in (file, "etcd:/app/"), (file, changed), ("etcd:/app/", f"--rev={revision}"):
        assert store.run("diff", *words, "--show-secrets", status=1)[0].splitlines()[2:] == lines
    with started(OURS) as other:
        other.run("import", changed, "/production/", "--yes")
        elsewhere = f"--other-endpoints={other.server.endpoint}"
        store.run("diff", "etcd:/app/", "etcd:/production/", elsewhere)
        assert len(store.run("diff", "etcd:/app/", elsewhere, "-wjson", status=1)[0].splitlines()) == len(PAIRS)
    for words, error in (((file, "/app/"), "write etcd:/app/"), (("etcd:/app/",), "give a second side"),
                         (("etcd:/app/", "--rev=1"), "is compacted"), ((file, "--wrong"), "unknown flag")):
        assert error in store.run("diff", *words, status=2)[1]


@pytest.mark.slow(keep=1)
def test_memory_does_not_grow_with_the_keys(store, tmp_path):
    def peak(*words, status=0, error=""):
        with open(tmp_path / "output", "wb") as output:
            # A small program starts it, since a process inherits the peak of the one that it replaces.
            done = subprocess.run(["/usr/bin/python3", "-Sc", MEASURE, *map(str, [*store.tool, *words])],
                                  stdout=output, stderr=subprocess.PIPE, text=True, check=False)
        code, kilobytes = json.loads(done.stderr.splitlines()[-1])
        assert code == status and error in done.stderr, done.stderr
        return kilobytes << 10

    file = tmp_path / "keys.yaml"
    with open(file, "w") as keys:
        keys.write("keys:\n")
        keys.writelines(f"  {'long/' * 20}{each * 7919 % 100_000}: {'v' * 1500}\n" for each in range(100_000))
    limit = os.path.getsize(file) * 0.9
    assert peak("import", file, "/app/", "--yes") < limit and peak("diff", file, "etcd:/app/") < limit
    assert peak("export", "/app/") < limit and store.read(count_only=True).count == 100_000
    with open(file, "a") as keys:
        keys.write(f"  {'long/' * 20}0: again\n")
    assert peak("import", file, "/app/", "--yes", status=1, error="line 100002: the key") < limit
