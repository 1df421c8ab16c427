"""The console at /ui/, in headless Chromium."""

import json
import re
import subprocess

import pytest
from playwright.sync_api import expect

from framework.console.browsing import Gateway, encoded
from framework.console.consoles import (
    REBOUND,
    WRITE,
    ask,
    browser,
    click,
    editor,
    foreign_url,
    guarded,
    item,
    log_in,
    page,
    region,
    store,
    value,
    visit,
)
from framework.members.clusters import Cluster
from framework.members.servers import OURS, REPOSITORY, Server, eventually
from framework.security.certificates import SecureCluster

__all__ = ["browser", "foreign_url", "guarded", "page", "store"]


def test_a_user_logs_in_sees_the_cluster_and_logs_out(page, guarded):
    asked = []
    page.on("request", lambda request: asked.append(request.url))
    visit(page, guarded)
    log_in(page, "root", "wrong")
    expect(page.get_by_role("alert")).to_contain_text("invalid user ID or password")
    log_in(page, "root")
    expect(region(page, "Members")).to_contain_text(re.compile(r"m1Leaderswift-etcd [\d.]+ as 3\.\d+\.\d+.*of 2\.1 GB"))
    expect(region(page, "Findings")).to_contain_text("The cluster has one member")
    expect(region(page, "Heaviest clients")).to_contain_text("root user")
    latency = region(page, "Latency")
    eventually(lambda: guarded.put("/load", "") and re.search(r"Mean[\d.]+ m?s", latency.text_content()))
    assert page.context.cookies() == [] and all(url.startswith(guarded.url) for url in asked)
    click(page, "Log out")
    expect(page.get_by_role("heading", name="Log in")).to_be_visible()
    assert page.evaluate("sessionStorage.length") == 0


def test_the_tree_counts_and_weighs_a_large_prefix_without_reading_its_keys(page, store):
    store.put_all(f"/tree/large/{number:05}" for number in range(5000))
    store.put_all(["/tree/small/a", "/tree/small/b", "/tree/top"])
    asked = []
    page.on("request", lambda request: request.url.endswith("/kv/range") and asked.append(request.post_data_json))
    visit(page, store, "prefix")
    item(page, "/tree/, 5,003 keys").click()
    expect(item(page, "small/, 2 keys")).to_contain_text(re.compile(r"\d+ B"))
    item(page, "large/, 5,000 keys").click()
    expect(region(page, "Prefix")).to_contain_text(re.compile(r"Keys5,000Size\d+ kB"))
    expect(item(page, "00099")).to_be_attached()
    expect(item(page, "00100")).to_have_count(0)
    item(page, "Show more").click()
    expect(item(page, "00199")).to_be_attached()
    page.get_by_role("searchbox").fill("/tree/large/0432")
    expect(page.get_by_role("treeitem")).to_have_count(1 + 10)
    assert all(each.get("count_only") or each["keys_only"] and each["limit"] <= 101 for each in asked)


def test_a_value_is_shown_in_three_forms_and_follows_its_changes(page, store):
    store.put("/forms/key", '{"id":12345678901234567890,"port":1}')
    visit(page, store, "key=/forms/key")
    expect(value(page)).to_contain_text('"id": 12345678901234567890,')
    store.put("/forms/key", '{"id":12345678901234567890,"port":2}')
    expect(page.locator("del")).to_have_text(['  "port": 1'])
    expect(page.locator("ins")).to_have_text(['  "port": 2'])
    click(page, "Text")
    expect(value(page)).to_have_text('{"id":12345678901234567890,"port":2}')
    click(page, "Hex")
    expect(value(page)).to_contain_text("000000  7b 22 69 64")
    page.get_by_role("link", name="/forms/").click()
    store.put("/forms/other", "fresh")
    expect(region(page, "Changes").get_by_role("row").nth(1)).to_contain_text("created/forms/otherfresh")
    expect(item(page, "other")).to_be_visible()


def test_an_edit_fails_when_someone_else_was_first_and_keeps_the_draft_and_the_lease(page, store):
    lease = store.lease()
    store.put("/edited", "first", lease=lease)
    visit(page, store, "key=/edited")
    click(page, "Edit")
    editor(page).fill("mine")
    revision = store.put("/edited", "theirs", lease=lease)
    expect(value(page)).to_have_text("theirs")
    click(page, "Save")
    dialog = page.get_by_role("dialog")
    expect(dialog).to_contain_text(f"Someone else has changed this key at revision {revision}")
    expect(dialog.locator("del")).to_have_text("theirs")
    assert store.get("/edited") == b"theirs"
    click(page, "Overwrite")
    expect(value(page)).to_have_text("mine")
    assert store.pair("/edited")["lease"] == str(lease)


def test_a_deleted_key_is_brought_back_as_far_as_the_compaction_allows(page, store):
    store.put("/lost/key", "compacted")
    kept = store.put("/lost/key", "wanted")
    store.put("/lost/key", "last")
    store.call("kv/compaction", revision=kept)
    visit(page, store, "key=/lost/key")
    click(page, "Delete")
    click(page.get_by_role("dialog"), "Delete")
    expect(region(page, "Key")).to_contain_text("This key was deleted at revision")
    page.goto("about:blank")
    visit(page, store, "prefix=/lost/")
    region(page, "Changes").get_by_role("row").filter(has_text="deleted").get_by_role("link").click()
    expect(region(page, "History")).to_contain_text("Earlier revisions have been compacted")
    click(region(page, "History").get_by_role("listitem").filter(has_text="version 2"), "Restore")
    click(page.get_by_role("dialog"), "Restore")
    expect(value(page)).to_have_text("wanted")
    assert store.get("/lost/key") == b"wanted"


def test_a_prefix_is_deleted_after_two_questions_unless_it_has_changed(page, store):
    store.put_all(["/doomed/a", "/doomed/b", "/doomed0"])
    visit(page, store, "prefix=/doomed/")
    confirmation = page.get_by_label("Type the prefix to confirm")
    click(page, "Delete all")
    click(page, "Continue")
    click(page, "Delete 2 keys")
    expect(page.get_by_role("dialog")).to_contain_text("That is not the prefix")
    store.put("/doomed/c", "late")
    confirmation.fill("/doomed/")
    click(page, "Delete 2 keys")
    expect(page.get_by_role("dialog")).to_contain_text("nothing was deleted")
    assert store.get("/doomed/a")
    for label in ("Cancel", "Delete all", "Continue"):
        click(page, label)
    confirmation.fill("/doomed/")
    click(page, "Delete 3 keys")
    expect(region(page, "Prefix")).to_contain_text("Keys0")
    assert store.get("/doomed/c") is None and store.get("/doomed0")


def test_markup_and_arbitrary_bytes_stay_text_and_survive_an_edit(page, store):
    markup = "<img src=x onerror=alert(1)>&#%41+\"'"
    store.put(f"/odd/{markup}", "<script>alert(2)</script>")
    raw = b"/odd/\x00\xff\\x41\xe2\x80\xae\xc3\xa9\n"
    store.put(raw, bytes(range(256)))
    store.put(b"/odd/\xff\xff/\xff", "line\r\nline")
    visit(page, store, "prefix")
    item(page, "/odd/, 3 keys").click()
    expect(region(page, "Changes")).to_contain_text(f"/odd/{markup}<script>alert(2)</script>")
    item(page, markup).click()
    expect(value(page)).to_have_text("<script>alert(2)</script>")
    assert page.locator("main img, main script").count() == 0
    item(page, r"\xff\xff/, 1 key").click()
    item(page, r"\xff").click()
    expect(value(page)).to_have_text("line\\x0d\nline")
    item(page, r"\x00\xff\\x41\xe2\x80\xaeé\x0a").click()
    page.reload()
    click(page, "Edit")
    editor(page).fill(editor(page).input_value() + " 0d")
    click(page, "Save")
    expect(region(page, "Key")).to_contain_text("257 B")
    assert store.get(raw) == bytes(range(256)) + b"\r"


def test_leases_show_their_keys_and_queues_who_holds_and_who_waits(page, store):
    first, second = (store.enqueue("/lock") for _ in range(2))
    for candidate in ("anna", "bert.scheduler-7d9c6b5f4-x2k8q_0b9a4c1e-52f7-4e0a-9d36-8f1b2c3d4e5f"):
        store.enqueue("/election", candidate)
    page.set_viewport_size({"width": 1280, "height": 900})
    visit(page, store, "leases")
    expect(region(page, "Leases")).to_contain_text(f"/lock/{first:x}")
    expect(region(page, "Lock")).to_contain_text(re.compile(f"Holds{first:x}.*Waits{second:x}"))
    expect(region(page, "Election")).to_contain_text(re.compile("Leads.*anna.*Waits.*bert"))
    assert region(page, "Election").evaluate(
        "card => card.querySelector('table').getBoundingClientRect().right <= card.getBoundingClientRect().right")
    store.call("lease/revoke", ID=first)
    expect(region(page, "Lock")).to_contain_text(f"Holds{second:x}")


def test_a_key_is_found_and_changed_by_keyboard_alone(page, store):
    store.put_all(["!/a", "!/b"], "old")
    visit(page, store, "cluster")

    def tab_to(target):
        expect(target).to_be_visible()
        for _ in range(20):
            page.keyboard.press("Tab")
            if target.evaluate("element => element === document.activeElement"):
                return
        raise AssertionError(f"Tab does not reach {target}")

    def press(*keys):
        for key in keys:
            page.keyboard.press(key)

    tab_to(page.get_by_role("link", name="Keys"))
    press("Enter")
    expect(item(page, "!/, 2 keys")).to_be_visible()
    tab_to(page.get_by_role("tree"))
    press("ArrowDown", "ArrowRight")
    expect(item(page, "b")).to_be_visible()
    press("ArrowDown", "ArrowDown", "Enter")
    edit = page.get_by_role("button", name="Edit")
    tab_to(edit)
    press("Enter", "x", "Escape")
    expect(edit).to_be_focused()
    press("Enter", "Control+a", "n", "e", "w", "Control+Enter")
    expect(value(page)).to_have_text("new")
    expect(edit).to_be_focused()
    assert (store.get("!/a"), store.get("!/b")) == (b"old", b"new")


def test_the_theme_follows_the_system_until_one_is_chosen(page, store):
    page.emulate_media(color_scheme="dark")
    page.set_viewport_size({"width": 360, "height": 700})
    visit(page, store, "cluster")
    expect(page.locator("html")).to_have_css("background-color", "rgb(14, 17, 22)")
    click(page, "Light")
    page.reload()
    expect(region(page, "Findings")).to_contain_text("warning")
    expect(page.locator("html")).to_have_css("background-color", "rgb(245, 246, 248)")
    assert page.evaluate("document.documentElement.scrollWidth") == 360


def test_a_user_with_a_narrow_role_sees_and_changes_only_what_it_allows(page, guarded):
    guarded.put_all(["/teams/red/a", "/teams/red/b", "/teams/blue/secret", "/teams/motto", "/vault/secret"])
    guarded.add_user("red", ("READWRITE", "/teams/red/", "/teams/red0"), ("READ", "/teams/motto", ""))
    visit(page, guarded, "prefix")
    log_in(page, "red")
    item(page, "/teams/, 3 keys").click()
    # The sizes are those of its three keys alone.
    expect(page.get_by_role("treeitem")).to_have_text(["All keys69 B", "/teams/369 B", "motto", "red/246 B"])
    expect(region(page, "Changes")).to_contain_text("/teams/red/b")
    assert "secret" not in page.content()
    item(page, "motto").click()
    expect(region(page, "Key")).to_contain_text("Read only")
    visit(page, guarded, "key=/vault/secret")
    expect(region(page, "Key")).to_contain_text("Permission denied")
    visit(page, guarded, "key=/teams/red/a")
    click(page, "Edit")
    editor(page).fill("allowed")
    click(page, "Save")
    expect(value(page)).to_have_text("allowed")
    visit(page, guarded, "cluster")
    expect(region(page, "Findings")).to_contain_text("The cluster has one member")
    expect(region(page, "Heaviest clients")).to_contain_text("red user")
    expect(region(page, "Largest prefixes")).to_contain_text("/teams/red/")
    assert "vault" not in page.content() and "root user" not in page.inner_text("main")


def test_an_ended_login_is_told_and_the_draft_outlasts_it(page, guarded):
    guarded.put("/draft", "old")
    guarded.add_user("brief", ("READWRITE", "/draft", ""))
    visit(page, guarded, "key=/draft")
    log_in(page, "brief")
    click(page, "Edit")
    editor(page).fill("unsaved")
    guarded.call("auth/user/changepw", name="brief", password="another")
    expect(page.get_by_role("heading", name="Your login has ended")).to_be_visible()
    log_in(page, "brief", "another")
    click(page, "Save")
    expect(value(page)).to_have_text("unsaved")


@pytest.mark.slow
def test_a_new_leader_no_leader_and_a_silent_member_are_told(page):
    with Cluster("--enable-ui") as cluster:
        old = cluster.leader()
        own, other = (each for each in cluster.members if each is not old)
        Gateway(own).put("/known", "still here")
        visit(page, Gateway(own))
        expect(page.get_by_role("banner")).to_contain_text(re.compile(r"m\d leads"))
        click(page, "Compare data")
        expect(region(page, "Findings")).to_contain_text("hold the same data")
        old.kill()
        expect(page.get_by_role("banner")).to_contain_text(re.compile(f"({own.name}|{other.name}) leads"))
        expect(region(page, "Members")).to_contain_text(f"{old.name}No answer")
        expect(region(page, "Findings")).to_contain_text("cannot lose another member")
        other.kill()
        expect(page.locator("#banner")).to_contain_text("The cluster has no leader")
        visit(page, Gateway(own), "key=/known")
        expect(value(page)).to_have_text("still here")
        own.kill()
        expect(page.locator("#banner")).to_contain_text("The member does not answer")


def test_a_page_of_another_origin_can_neither_write_nor_frame(browser, store, foreign_url):
    body = json.dumps({"key": encoded("/foreign")})
    with browser.new_context() as context:
        page = context.new_page()
        page.goto(foreign_url)
        assert not page.evaluate(WRITE, [store.url, body])
        with page.expect_console_message(lambda line: "frame-ancestors" in line.text):
            page.set_content(f'<iframe src="{store.url}/ui/"></iframe>')
        rebound = store.url.replace("127.0.0.1", REBOUND)
        assert page.goto(f"{rebound}/ui/").status == 421
        page.goto(f"{rebound}/version")
        assert not page.evaluate(WRITE, [rebound, body])
        assert store.pair("/foreign") is None
        page.goto(f"{store.url}/version")
        assert page.evaluate(WRITE, [store.url, body]) and store.pair("/foreign")["version"] == "4"


def test_without_the_flag_there_is_no_console():
    with Server(OURS).start() as server:
        status, _, text = ask(f"http://{server.endpoint}/ui/")
        assert status == 404 and "--enable-ui" in text
    with Server(OURS, "--enable-ui", "--enable-grpc-gateway=false") as server:
        done = subprocess.run(server.command(), capture_output=True, text=True, timeout=60, check=False)
        assert done.returncode != 0 and "--enable-ui needs the JSON gateway" in done.stderr


def test_origins_and_hosts_that_flags_name_are_let_in():
    flags = ["--enable-ui", "--cors=http://app.test:80", "--host-whitelist=127.0.0.1,etcd.test"]
    with Server(OURS, *flags).start() as server:
        url = f"http://{server.endpoint}"
        status, headers, _ = ask(f"{url}/v3/maintenance/status", b"{}", Origin="http://app.test")
        assert (status, headers["Access-Control-Allow-Origin"]) == (200, "http://app.test")
        for origin in ("http://other.test", "null"):
            assert ask(f"{url}/v3/maintenance/status", b"{}", Origin=origin)[0] == 403
        for origin, named in (("https://b.test", "https://b.test:443"), ("http://b.test:81", "http://b.test:81")):
            assert f"--cors={named} to allow" in ask(f"{url}/v3/maintenance/status", b"{}", Origin=origin)[2]
        assert [ask(f"{url}/ui/", Host=each)[0] for each in ("etcd.test:2379", "other.test")] == [200, 421]
        assert "Access-Control-Allow-Origin" not in ask(f"{url}/ui/doctor", b"", Origin="http://app.test")[1]


def test_programs_use_the_gateway_beside_the_console_by_any_name(store):
    assert ask(f"{store.url}/v3/maintenance/status", b"{}", Host="any.test")[0] == 200


def test_the_program_serves_each_file_as_it_is_in_the_sources_and_no_other(store):
    pages = REPOSITORY / "Sources/Client/Console/Pages"
    for path in (each for each in pages.rglob("*.*") if each.suffix != ".json"):
        status, headers, text = ask(f"{store.url}/ui/{path.relative_to(pages)}")
        assert (status, text) == (200, path.read_text())
        assert headers["Content-Security-Policy"].startswith("default-src 'none'; script-src 'self';")
    assert ask(f"{store.url}/ui")[2] == (pages / "index.html").read_text()
    assert [ask(f"{store.url}/ui/{name}")[0] for name in ("jsconfig.json", "../README.md", "doctor")] == [404, 404, 405]


def test_the_findings_and_the_usage_need_a_login(guarded):
    guarded.add_user("nobody")
    token = guarded.call("auth/authenticate", name="nobody", password="nobody")["token"]
    assert [ask(f"{guarded.url}/ui/doctor", b"", Authorization=each)[0] for each in ("", "x", token)] == [401, 401, 200]
    for path in ("clients", "prefixes"):
        assert "user name is empty" in ask(f"{guarded.url}/v3/usage/{path}", b"{}")[2]
        assert encoded("root") not in ask(f"{guarded.url}/v3/usage/{path}", b"{}", Authorization=token)[2]


def test_a_member_examines_the_others_over_mutual_tls(tmp_path):
    with SecureCluster(tmp_path, "--enable-ui", size=2) as cluster:
        command = ["curl", "--silent", *cluster.credentials, "--data", "", f"{cluster.members[0].client_url}/ui/doctor"]

        def answering():
            report = json.loads(subprocess.run(command, capture_output=True, check=True).stdout)
            return [each["answers"] for each in report["members"]]

        eventually(lambda: answering() == [True, True])
        own = cluster.members[0].own
        files = f"--cacert={own}/ca.crt --cert={own}/server.crt --key={own}/server.key"
        eventually(lambda: files in subprocess.run(command, capture_output=True, text=True, check=True).stdout)
