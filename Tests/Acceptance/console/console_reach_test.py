"""The ways to the console: behind nginx, by `etcdctl ui`, and read-only."""

import contextlib
import hashlib
import json
import re
import types

import pytest
from playwright.sync_api import expect

from framework.console.browsing import Gateway, encoded
from framework.console.consoles import (
    REBOUND,
    WRITE,
    ask,
    browser,
    click,
    confirm,
    editor,
    etcdctl,
    foreign_url,
    guarded,
    local_console,
    page,
    picture,
    region,
    run,
    store,
    value,
    visit,
)
from framework.members import balancers
from framework.members.clusters import Cluster
from framework.members.servers import OURS, REAL, Server, eventually
from framework.security.certificates import LOCAL, SecureServer, make

__all__ = ["browser", "foreign_url", "guarded", "page", "store"]


@contextlib.contextmanager
def nginx(folder, store, settings=""):
    """A `Gateway` through nginx, which has its defaults but for `settings` and its files."""
    with balancers.nginx(folder, f"proxy_pass {store.url}; {settings}") as address:
        yield Gateway(types.SimpleNamespace(endpoint=address))


def follow_and_edit(page, console, prefix):
    """A change appears as it happens, and the page makes one."""
    visit(page, console, f"prefix={prefix}")
    expect(region(page, "Changes")).to_contain_text("Live")
    console.put(f"{prefix}key", "fresh")
    region(page, "Changes").get_by_role("link", name=f"{prefix}key").click()
    click(page, "Edit")
    editor(page).fill("edited")
    confirm(page, "Save")
    expect(value(page)).to_have_text("edited")


def download_backup(page):
    click(page, "Download")
    with page.expect_download() as download:
        confirm(page, "Download")
    backup = download.value.path().read_bytes()
    assert hashlib.sha256(backup[:-32]).digest() == backup[-32:]
    return backup


def assert_unusable_by_other_pages(browser, console, foreign_url):
    body, rebound = json.dumps({"key": encoded("/foreign")}), console.url.replace("127.0.0.1", REBOUND)
    with browser.new_context() as context:
        other = context.new_page()
        for origin, target in ((foreign_url, console.url), (f"{rebound}/version", rebound)):
            other.goto(origin)
            assert not other.evaluate(WRITE, [target, body])
    assert console.pair("/foreign") is None


@pytest.mark.parametrize("host", [None, *(pytest.param(h, marks=pytest.mark.release) for h in ("$host", "$http_host"))])
def test_the_console_works_behind_nginx(browser, page, store, tmp_path, foreign_url, host):
    with nginx(tmp_path, store, f"proxy_set_header Host {host};" if host else "") as proxy:
        follow_and_edit(page, proxy, f"/nginx/{host}/")
        visit(page, proxy, "cluster")
        expect(region(page, "Findings")).to_contain_text("The cluster has one member")
        assert b"edited" in download_backup(page)
        picture(page, "nginx")
        assert_unusable_by_other_pages(browser, proxy, foreign_url)
        page.goto(f"{proxy.url.replace('127.0.0.1', REBOUND)}/ui/")
        expect(page.locator("body")).to_contain_text("--host-whitelist" if host else f"--cors=http://{REBOUND}:")


@pytest.mark.release
def test_a_proxy_that_buffers_all_the_same_is_told(page, store, tmp_path):
    with nginx(tmp_path, store, "proxy_ignore_headers X-Accel-Buffering;") as proxy:
        visit(page, proxy, "prefix=/buffered/")
        expect(region(page, "Changes")).to_contain_text("A proxy may be buffering")
        expect(region(page, "Changes")).not_to_contain_text(re.compile("Live|no change"))


@pytest.mark.parametrize("binary", [OURS, pytest.param(REAL, marks=pytest.mark.release)], ids=["ours", "etcd"])
def test_etcdctl_ui_reaches_a_member_by_mutual_tls_without_a_flag_there(page, tmp_path, binary):
    authority = make(tmp_path, "authority")
    own, pair = make(tmp_path, "server", authority, LOCAL), make(tmp_path, "client", authority)
    with (SecureServer(authority, own, "--enable-grpc-gateway=false", pair=pair, binary=binary).start() as server,
          local_console(server) as console):
        follow_and_edit(page, console, "/tls/")
        for number in range(4):
            console.put(f"/large/{number}", "x" * 1_000_000)
        visit(page, console, "cluster")
        expect(region(page, "Findings")).to_contain_text(f"--cert={pair[0]}")
        expect(page.locator(".tiles")).to_contain_text("Keys5")
        expect(region(page, "Heaviest clients")).to_contain_text("Calls/s" if binary == OURS else "does not count")
        assert len(download_backup(page)) > 4_000_000
        picture(page, "local")
        eventually(lambda: "\netcd_debugging_mvcc_watcher_total 0\n" in server.get("/metrics")[1])


def test_etcdctl_ui_has_the_rights_of_its_user_and_renews_the_login(page, guarded):
    refused = run(etcdctl(guarded.server, "ui"))
    assert (refused.returncode, refused.stdout) == (1, "") and "user name is empty" in refused.stderr
    guarded.put("/vault/secret", "v")
    guarded.add_user("red", ("READWRITE", "/red/", "/red0"))
    with local_console(guarded.server, "--user=red:red") as console:
        guarded.call("auth/user/changepw", name="red", password="red")
        follow_and_edit(page, console, "/red/")
        visit(page, console, "key=/vault/secret")
        expect(region(page, "Key")).to_contain_text("Permission denied")
        visit(page, console, "users")
        expect(region(page, "Roles")).to_contain_text("redRead and writeprefix/red/")


def test_etcdctl_ui_needs_its_secret_and_refuses_other_pages_even_with_it(browser, store, foreign_url):
    with local_console(store.server) as console, local_console(store.server) as second:
        root, secret = console.url.rsplit("/", 1)
        for wrong in ("", f"/{secret[:-1]}", f"/{second.url.rsplit('/', 1)[1]}"):
            assert ask(f"{root}{wrong}/ui/")[0] == ask(f"{root}{wrong}/v3/maintenance/status", b"{}")[0] == 403
        assert_unusable_by_other_pages(browser, console, foreign_url)
        taken = run(etcdctl(store.server, "ui", f"--port={root.rsplit(':', 1)[1]}"))
        assert taken.returncode == 1 and "address already in use" in taken.stderr.lower()
    missing = run(etcdctl(store.server, "ui", f"--audit-log={store.server.data}/missing.log"))
    assert missing.returncode == 1 and "missing.log" in missing.stderr


@pytest.mark.release
def test_etcdctl_ui_moves_to_another_member_and_starts_without_a_leader(page):
    with Cluster() as cluster:
        first, second, last = cluster.members
        Gateway(last).put("/known", "still here")
        with local_console(first, f"--endpoints={last.endpoint}") as console:
            visit(page, console)
            expect(page.get_by_role("banner")).to_contain_text("On m1")
            first.kill()
            expect(page.get_by_role("banner")).to_contain_text("On m3")
            second.kill()
            expect(page.locator("#banner")).to_contain_text("The cluster has no leader")
            expect(region(page, "Members")).to_contain_text("m2No answer")
            picture(page, "outage")
        expect(page.locator("#banner")).to_contain_text("etcdctl ui has ended")
        with local_console(last) as console:
            visit(page, console, "key=/known")
            expect(value(page)).to_have_text("still here")


def test_a_read_only_console_offers_and_takes_no_change(page):
    with (Server(OURS, "--enable-ui", "--ui-read-only").start() as server,
          local_console(server, "--read-only") as local):
        store, body = Gateway(server), json.dumps({"key": encoded("/kept/key")})
        store.put("/kept/key", "v")
        for console in (store, local):
            visit(page, console, "prefix=/kept/")
            expect(region(page, "Changes")).to_contain_text("/kept/key")
            expect(page.locator("main").get_by_role("button")).to_have_text(["Export", "Pause"])
            assert not page.evaluate(WRITE, [console.url, body])
            for path in ("v3/kv/txn", "v3beta/kv/put", "v3/kv/pu%74", "v3/kv/compaction", "v3/auth/enable", "ui/undo"):
                assert ask(f"{console.url}/{path}", body.encode(), **{"X-Etcd-Console": "1"})[0] == 403
        for path in ("%763/kv/put", "v%33/kv/deleterange", "%763/auth/enable"):
            assert ask(f"{local.url}/{path}", body.encode())[0] == 403
        assert store.get("/kept/key") == b"v"
