"""What the tests of the console share: a tab, members with a console, and `etcdctl ui`."""

import contextlib
import http.server
import os
import subprocess
import threading
import types
import urllib.error
import urllib.request

import pytest
from playwright.sync_api import expect

from framework.commands.tools import PROGRAMS
from framework.console.browsing import Gateway, chromium
from framework.members.companions import companion
from framework.members.servers import OURS, Server

expect.set_options(timeout=30_000)
# The browser takes this name for the loopback address, as it would after DNS rebinding.
REBOUND = "rebound.test"


@pytest.fixture(scope="module")
def browser():
    with chromium(f"--host-resolver-rules=MAP {REBOUND} 127.0.0.1") as browser:
        yield browser


@pytest.fixture
def page(browser):
    """A tab in which no script fails, no alert opens, and the content security policy has nothing to refuse."""
    context = browser.new_context()
    page = context.new_page()
    faults = []
    page.on("pageerror", lambda error: faults.append(error))
    page.on("dialog", lambda dialog: (faults.append(dialog.message), dialog.dismiss()))
    page.on("console", lambda line: "Content Security Policy" in line.text and faults.append(line.text))
    yield page
    context.close()
    assert faults == []


@pytest.fixture(scope="module")
def store():
    with Server(OURS, "--enable-ui").start() as server:
        yield Gateway(server)


@pytest.fixture(scope="module")
def guarded():
    """A member with authentication, as root."""
    with Server(OURS, "--enable-ui", "--bcrypt-cost=4").start() as server:
        root = Gateway(server)
        root.enable_authentication()
        yield root


def visit(page, store, place=""):
    page.goto(f"{store.url}/ui/#{place}")


def click(scope, label):
    scope.get_by_role("button", name=label, exact=True).click()


def region(page, name):
    return page.get_by_role("region", name=name, exact=True)


def item(page, name):
    return page.get_by_role("treeitem", name=name, exact=True)


def value(page):
    return region(page, "Key").get_by_label("Value", exact=True)


def editor(page):
    return page.get_by_role("textbox", name="Value")


def log_in(page, user, password=None):
    page.get_by_label("User").fill(user)
    page.get_by_label("Password").fill(password or user)
    click(page, "Log in")


def ask(url, body=None, **headers):
    """Status, headers and text of an answer."""
    try:
        answer = urllib.request.urlopen(urllib.request.Request(url, body, headers), timeout=30)
    except urllib.error.HTTPError as error:
        answer = error
    return answer.status, answer.headers, answer.read().decode()


@pytest.fixture
def foreign_url():
    class Empty(http.server.BaseHTTPRequestHandler):
        def do_GET(self):
            self.send_response(200)
            self.send_header("Content-Type", "text/html")
            self.end_headers()

    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), Empty) as server:
        threading.Thread(target=server.serve_forever, args=[0.01]).start()
        yield f"http://127.0.0.1:{server.server_port}"
        server.shutdown()


# Tries each way in which a page can write a key, and returns whether it could read an answer.
WRITE = """async ([url, body]) => {
    const target = `${url}/v3/kv/put`;
    await fetch(target, { method: "POST", body, mode: "no-cors" });
    await new Promise((ended) => {
        const socket = new WebSocket(target.replace("http", "ws"));
        socket.onopen = () => socket.send(body);
        socket.onmessage = socket.onclose = ended;
    });
    await fetch(target, { method: "POST", headers: { "X-Etcd-Console": "1" }, body }).catch(() => {});
    const headers = { "Content-Type": "application/json" };
    return fetch(target, { method: "POST", body, headers }).then((answer) => answer.ok, () => false);
}"""


def confirm(page, label):
    """Submits the open form, and waits until it has done its work."""
    click(page.get_by_role("dialog"), label)
    expect(page.locator("dialog")).to_have_count(0)


def picture(page, name):
    """Saves what the tab shows, if CONSOLE_PICTURES names a folder."""
    if folder := os.environ.get("CONSOLE_PICTURES"):
        page.screenshot(path=f"{folder}/{name}.png")


def etcdctl(server, *words):
    """The command line of our etcdctl for a member."""
    endpoints = f"--endpoints={server.scheme}://{server.endpoint}"
    return [PROGRAMS / "etcdctl", endpoints, "--command-timeout=30s", *server.credentials, *words]


def run(command):
    return subprocess.run(command, capture_output=True, text=True, errors="replace", timeout=120, check=False)


@contextlib.contextmanager
def local_console(server, *flags):
    """Runs `etcdctl ui`, and yields a `Gateway` that goes through it."""
    command = etcdctl(server, "ui", *flags)
    with companion(command, "etcdctl ui", stdout=subprocess.PIPE, text=True) as process, process.stdout:
        url = process.stdout.readline()
        assert url.startswith("http://127.0.0.1:")
        yield Gateway(types.SimpleNamespace(endpoint=url.removeprefix("http://").removesuffix("/ui/\n")))
