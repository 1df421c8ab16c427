"""What an operator gets done in the console: undo, search, files, users and maintenance."""

import datetime
import json
import os
import re
import subprocess
import time
import urllib.error

import pytest
from playwright.sync_api import expect

from framework.commands.tools import PROGRAMS
from framework.console.browsing import Gateway, encoded
from framework.console.consoles import (
    ask,
    browser,
    click,
    confirm,
    editor,
    etcdctl,
    guarded,
    log_in,
    page,
    picture,
    region,
    run,
    store,
    value,
    visit,
)
from framework.members.servers import OURS, Server, eventually

__all__ = ["browser", "guarded", "page", "store"]


def row(page, table, text):
    return region(page, table).get_by_role("row").filter(has_text=text)


def test_a_full_member_says_that_writes_fail_and_is_freed_in_the_console(page):
    with Server(OURS, "--enable-ui", "--quota-backend-bytes=4000000").start() as server:
        store = Gateway(server)
        store.put("/small", "v")
        with pytest.raises(urllib.error.HTTPError, match="429"):
            eventually(lambda: not store.put("/large", os.urandom(100_000).hex()))
        visit(page, store, "key=/small")
        expect(page.get_by_role("banner")).to_contain_text("Alarm NOSPACE")
        expect(page.locator("#banner")).to_contain_text("Writes fail")
        page.get_by_role("link", name="See what to do").click()
        expect(region(page, "Findings").get_by_role("listitem").filter(has_text="NOSPACE")).to_have_count(1)
        picture(page, "full")
        click(page, "Compact")
        confirm(page, "Compact")
        expect(page.locator(".tiles .gauge")).to_have_text(re.compile(r"^[12]?\d % of 4 MB"))
        assert int(store.call("maintenance/status")["dbSize"]) > 2_000_000
        for step in ("Defragment", "Disarm"):
            click(page, step)
            confirm(page, step)
        expect(page.get_by_role("banner")).to_contain_text("m1 leads")
        assert store.put("/small", "again") and int(store.call("maintenance/status")["dbSize"]) < 2_000_000


def test_an_undo_shows_its_plan_spares_a_concurrent_change_and_is_undone(page, store):
    store.put_all(["/undo/changed", "/undo/deleted", "/undo/raced"], "old")
    store.put("/undo/<i>added", "new")
    store.put_all(["/undo/changed", "/undo/raced"], "new")
    store.delete("/undo/deleted")

    def values():
        return [store.get(f"/undo/{name}") for name in ("<i>added", "changed", "deleted", "raced")]

    visit(page, store, "prefix=/undo/")
    expect(region(page, "Changes").get_by_role("row")).to_have_count(1 + 7)
    click(row(page, "Changes", "added"), "Undo from here")
    page.get_by_label("Leave alone").check()
    expect(region(page, "Plan")).to_contain_text("Create1Leave alone3")
    page.get_by_label("Leave alone").uncheck()
    expect(region(page, "Plan")).to_contain_text("Create1Change2Delete1Delete/undo/<i>added")
    store.put("/undo/raced", "theirs")
    page.get_by_label("Type the number").fill("1")
    confirm(page, "Undo and delete 1 key")
    expect(region(page, "Last undo")).to_contain_text(
        re.compile("Deleted 1 key.*Brought 2 keys back.*Skipped 1 key.*/undo/raced"))
    assert values() == [None, b"old", b"old", b"theirs"]
    picture(page, "undone")
    store.put("/undo/later", "theirs")
    click(page, "Undo the undo")
    expect(region(page, "Plan")).to_contain_text("Create1Change1Delete1Leave alone1")
    picture(page, "undo-the-undo")
    page.get_by_label("Type the number").fill("1")
    confirm(page, "Undo and delete 1 key")
    assert values() == [b"new", b"new", None, b"theirs"] and store.get("/undo/later") == b"theirs"


def test_a_plan_that_deletes_needs_its_count_typed_and_leaves_a_lock(page, store):
    store.put_all(f"/slip/{number:04}" for number in range(1200))
    lease = store.enqueue("/slip/lock")
    visit(page, store, "prefix=/slip/")
    click(page, "Undo")
    page.get_by_label("Back to revision").fill("1,000,000")
    expect(region(page, "Plan")).to_contain_text("no revision 1000000")
    page.get_by_label("Back to revision").fill("1")
    expect(region(page, "Plan")).to_contain_text('Delete1,200Has a lease1Delete/slip/0000"v"')
    expect(region(page, "Plan").get_by_role("listitem").last).to_contain_text("Has a lease/slip/lock/")
    for typed in ("", "1", "120"):
        page.keyboard.type(typed)
        page.keyboard.press("Enter")
        expect(page.get_by_role("dialog").get_by_role("alert")).to_contain_text("This deletes 1,200 keys")
        page.get_by_label("Type the number").fill("")
    picture(page, "undo-deletes")
    assert store.get("/slip/0000") == b"v"
    page.get_by_label("Type the number").fill("1,200")
    confirm(page, "Undo and delete 1,200 keys")
    expect(region(page, "Last undo").get_by_role("status")).to_have_text(
        "Deleted 1,200 keys that revision 1 did not have.")
    picture(page, "undo-deleted")
    assert store.pair("/slip/0000") is None and store.pair(f"/slip/lock/{lease:x}")


def config_map(mode):
    def field(number, text):
        return chr(number << 3 | 2) + chr(len(text)) + text

    body = field(1, field(1, "db") + field(3, "shop")) + field(2, field(1, "mode") + field(2, mode))
    return "k8s\0" + field(1, field(1, "v1") + field(2, "ConfigMap")) + field(2, body)


def test_a_plan_shows_ten_keys_at_once_and_objects_as_yaml(page, store):
    page.set_viewport_size({"width": 1280, "height": 900})
    for mode in ("safe", "fast"):
        store.put("/ten/0", config_map(mode))
        for number in range(1, 10):
            store.put(f"/ten/{number}", mode)
    revision = str(int(store.pair("/ten/0")["mod_revision"]) - 1)
    visit(page, store, "prefix=/ten/")
    click(page, "Undo")
    page.get_by_label("Back to revision").fill(revision)
    expect(region(page, "Plan").get_by_role("deletion").first).to_have_text("mode: fast")
    expect(region(page, "Plan").get_by_text("/ten/9")).to_be_in_viewport(ratio=1)
    picture(page, "undo-ten")
    printed = run([PROGRAMS / "etcdctl", "--endpoints", store.url, "undo", "/ten/0", "--to-revision", revision]).stdout
    assert "      data:\n    -   mode: fast\n    +   mode: safe\n" in printed


def test_the_first_page_tells_of_the_archive_and_its_copy(page, store, tmp_path):
    visit(page, store)
    expect(region(page, "Archive")).to_contain_text("keeps no archive")
    (tmp_path / "copied").write_text("1\n")
    os.utime(tmp_path / "copied", (time.time() - 3 * 3600,) * 2)
    with Server(OURS, "--enable-ui", f"--archive-dir={tmp_path}").start() as server:
        server.etcdctl("put", "a", "b")
        visit(page, Gateway(server))
        expect(region(page, "Archive")).to_contain_text(re.compile("Up to revision 2.*Up to revision 1, 3 h agoLate"))
        picture(page, "archive")


def test_enter_alone_compacts_nothing(page, store):
    before = store.put("/history", "1")
    store.put("/history", "2")
    visit(page, store, "cluster")
    click(page, "Compact")
    expect(page.get_by_role("dialog")).to_contain_text("delete the older revisions")
    picture(page, "compact")
    page.keyboard.press("Enter")
    expect(page.locator("dialog")).to_have_count(0)
    assert store.call("kv/range", key=encoded("/history"), revision=before)["kvs"]


def test_an_import_refuses_a_file_without_values_and_shows_what_it_would_write(page, store):
    def typed(value):
        return json.dumps({"kvs": [{"key": encoded("/typed/port"), "value": value}]})

    store.put("/typed/port", "80")
    visit(page, store, "prefix=/typed/")
    click(page, "Import")
    for text, plan in (
            (run(etcdctl(store.server, "get", "/typed/", "--prefix", "--keys-only", "-wjson")).stdout, "has no values"),
            (typed("443"), 'of "/typed/port" is not in base64'), (typed(""), "This empties 1 value"),
            (typed(8080), 'of "/typed/port" is not in base64'), (typed(encoded("81")), '/typed/port"80""81"'),
            (typed("8080"), re.compile(r'must be in base64.*"80""\\xf3O4"'))):
        page.get_by_label("File").set_input_files({"name": "a.json", "mimeType": "text/json", "buffer": text.encode()})
        expect(region(page, "Plan")).to_contain_text(plan)
    picture(page, "import-typed")
    assert store.get("/typed/port") == b"80"


def test_an_undo_needs_the_rights_of_its_user_and_the_cluster_of_its_page(guarded):
    before = guarded.put("/rights/key", "old")
    seen = guarded.put("/rights/key", "new")
    guarded.add_user("reader", ("READ", "/rights/", "/rights0"))
    token = guarded.call("auth/authenticate", name="reader", password="reader")["token"]
    cluster = guarded.call("maintenance/status")["header"]["cluster_id"]
    url = f"{guarded.url}/ui/undo?revision={before}&seen={seen}&cluster="
    assert ask(url + cluster, b"/rights/")[0] == 401
    assert "permission denied" in ask(url + cluster, b"/rights/", Authorization=token)[2]
    assert "another cluster" in ask(url + "1", b"/rights/", Authorization=guarded.token)[2]
    assert guarded.get("/rights/key") == b"new"
    assert json.loads(ask(url + cluster, b"/rights/", Authorization=guarded.token)[2])["written"] == 1


@pytest.mark.parametrize("flag", ["--audit-log", "--archive-dir"])
@pytest.mark.release
def test_history_has_times_and_an_undo_goes_back_to_one(page, tmp_path, flag):
    def now():
        return datetime.datetime.now().astimezone()

    with Server(OURS, "--enable-ui", f"{flag}={tmp_path}/times").start() as server:
        store, began = Gateway(server), now().replace(microsecond=0)
        store.put("/timed/key", "old")
        visit(page, store, "key=/timed/key")
        written = datetime.datetime.fromisoformat(page.locator("time").get_attribute("datetime"))
        assert began <= written <= now()
        between = (written + datetime.timedelta(seconds=1)).replace(microsecond=0).astimezone()
        eventually(lambda: now() > between + datetime.timedelta(milliseconds=10))
        store.put("/timed/key", "new")
        expect(page.locator("time")).to_have_count(2)
        visit(page, store, "prefix=/timed/")
        click(page, "Undo")
        page.get_by_label("Or to this time").fill(f"{between:%Y-%m-%dT%H:%M:%S}".removesuffix(":00"))
        expect(region(page, "Plan")).to_contain_text("Change1")
        picture(page, "times")
        confirm(page, "Undo")
        assert store.get("/timed/key") == b"old"


@pytest.mark.release
def test_keys_are_found_by_a_part_of_their_name(page, store):
    store.put_all(f"/hay/{number:04}" for number in range(2100))
    store.put_all(["/hay/0000/<b>Needle</b>", "/hay/last/needle"])
    visit(page, store, "key=/hay")
    page.get_by_role("searchbox").fill("needle")
    matches = region(page, "Matches").get_by_role("link")
    expect(matches).to_have_text(["/hay/0000/<b>Needle</b>", "/hay/last/needle"])
    matches.last.click()
    expect(value(page)).to_have_text("v")
    picture(page, "search")
    page.get_by_role("searchbox").fill("ay/")
    expect(matches).to_have_count(100)
    click(page, "Search further")
    expect(matches).to_have_count(200)
    store.put_all(f"/hay/{number:06}" for number in range(100_000))
    page.get_by_role("searchbox").fill("eedle")
    expect(matches).to_have_count(1)
    click(page, "Search further")
    expect(matches).to_have_count(2)


def test_a_prefix_is_exported_and_imported_below_another(page, store, tmp_path):
    store.put_all(f"/from/many/{number}" for number in range(130))
    store.put(b"/from/\xff", bytes(range(256)))
    store.put("/from/lock", "", lease=store.lease())
    for number in range(3):
        store.put(f"/from/large/{number}", "x" * 1_100_000)
    store.put("/to/many/0", "v")
    visit(page, store, "prefix=/from/")
    with page.expect_download() as download:
        click(page, "Export")
    assert download.value.path().read_text() == run(etcdctl(store.server, "export", "/from/")).stdout
    visit(page, store, "prefix=/to/")
    expect(page.get_by_role("heading", name="/to/")).to_be_visible()
    click(page, "Import")
    with open(tmp_path / "large.json", "wb") as file:
        file.truncate((4 << 20) + 1)
    page.get_by_label("File").set_input_files(file.name)
    expect(region(page, "Plan")).to_contain_text("at most 4 MiB. Use etcdctl import")
    for text, plan in (
            ("[1", "this is no file of etcdctl export"),
            (run(etcdctl(store.server, "get", "/to/", "--prefix", "-w", "json")).stdout, "The same1There is nothing"),
            (run(etcdctl(store.server, "get", "/from/many/0", "-w", "json")).stdout, "keys outside this prefix"),
            (download.value.path().read_text(), "Create133The same1The plan does not fit in one transaction")):
        page.get_by_label("File").set_input_files({"name": "a.json", "mimeType": "text/json", "buffer": text.encode()})
        expect(region(page, "Plan")).to_contain_text(plan)
    store.put("/to/many/1", "theirs")
    click(page.get_by_role("dialog"), "Import")
    expect(region(page, "Plan")).to_contain_text("Change1The same")
    assert store.get("/to/many/1") == b"theirs"
    picture(page, "import")
    confirm(page, "Import")
    assert [store.get(key) for key in (b"/to/\xff", "/to/many/99", "/to/lock")] == [bytes(range(256)), b"v", None]


def test_text_has_its_syntax_and_keeps_its_line_ends_in_an_edit(page, store):
    visit(page, store, "key=/text")
    for text, names in (
            ("# note\nserver:\n  port: 80\n", ["server", "port"]), ('<a b="c"/>', ["<a", "/>"]),
            ("[main]\r\nport = 80\r\n", ["[main]", "port"])):
        store.put("/text", text)
        expect(value(page).locator(".name")).to_have_text(names)
    for text, saved in (("first\r\n", b"first\r\nmore\r\n"), ("mixed\r\n\\\n", b"mixed\r\n\\\nmore\n")):
        store.put("/text", text)
        expect(value(page)).to_contain_text(text[:5])
        click(page, "Edit")
        editor(page).fill(editor(page).input_value() + "more\n")
        confirm(page, "Save")
        assert store.get("/text") == saved


def test_holders_leases_connections_and_history_are_shown(page, store):
    store.enqueue("/held")
    store.lease()
    for _ in range(3):
        store.put("/churn/key", "x" * 1_400_000)
    visit(page, store, "leases")
    expect(region(page, "Lock").filter(has_text="/held/")).to_contain_text(re.compile(r"Holds\w+127.0.0.1:\d+"))
    expect(row(page, "By client", "127.0.0.1")).to_be_visible()
    picture(page, "holders")
    with subprocess.Popen(etcdctl(store.server, "watch", "/held")) as watch:
        try:
            visit(page, store, "cluster")
            expect(row(page, "Largest prefixes", "/churn/")).to_contain_text("1.4 MB2.8 MB")
            expect(row(page, "Connections", re.compile("1$"))).to_contain_text("127.0.0.1:", timeout=20_000)
            region(page, "Connections").scroll_into_view_if_needed()
            picture(page, "usage")
        finally:
            watch.kill()


def test_a_lease_is_revoked(page, store):
    visit(page, store, f"leases={(lease := store.enqueue('/revoked')):x}")
    click(page, "Revoke")
    confirm(page, "Revoke")
    assert store.pair(f"/revoked/{lease:x}") is None


def test_a_lone_point_of_a_plot_is_drawn(page, store):
    visit(page, store, "leases")
    expect(region(page, "Leases")).to_be_visible()
    assert page.evaluate("""async () => {
        const { plot } = await import("./widgets/plot.js");
        document.body.append(plot([0, 1, 2], [{ name: "", values: [undefined, 1, undefined] }], String));
        const dot = document.querySelector("polyline");
        return dot.isPointInStroke(dot.points[0]);
    }""")


@pytest.mark.release
def test_root_makes_and_removes_a_user_and_its_role(page, guarded):
    def may_write(password):
        return guarded.server.etcdctl(f"--user=<b>anna:{password}", "put", "/shop/a", "v")[0] == 0

    def submit(scope, label, action, fields=()):
        click(scope, label)
        for name, text in dict(fields).items():
            page.get_by_role("dialog").get_by_label(name, exact=True).fill(text)
        confirm(page, action)

    visit(page, guarded, "users")
    log_in(page, "root")
    user, role = row(page, "Users", "<b>anna"), row(page, "Roles", "shop")
    submit(page, "New role", "Add", {"Name": "shop"})
    click(role, "Grant")
    page.get_by_label("Key", exact=True).fill("/shop/")
    page.get_by_label("Permission").select_option("Read and write")
    confirm(page, "Grant")
    submit(page, "New user", "Add", {"Name": "<b>anna", "New password": "first", "Once more": "first"})
    click(user, "Roles")
    page.get_by_label("shop").check()
    confirm(page, "Save")
    assert may_write("first")
    submit(user, "Password", "Save", {"New password": "second", "Once more": "second"})
    assert may_write("second")
    expect(role).to_contain_text("Read and writeprefix/shop/")
    picture(page, "users")
    submit(role, "Revoke", "Revoke")
    assert not may_write("second")
    for each in (user, role):
        submit(each, "Delete", "Delete")
        expect(each).to_have_count(0)
