"""Debian's headless Chromium, driven by Playwright, and the JSON gateway as another client uses it."""

import base64
import contextlib
import json
import urllib.request

from playwright.sync_api import sync_playwright

CHROMIUM = "/usr/bin/chromium-headless-shell"


@contextlib.contextmanager
def chromium(*flags):
    with sync_playwright() as playwright:
        yield playwright.chromium.launch(executable_path=CHROMIUM, args=flags)


def encoded(data):
    return base64.b64encode(data.encode() if isinstance(data, str) else data).decode()


class Gateway:
    """Calls in JSON at one member. Keys and values are texts or bytes."""

    def __init__(self, server):
        self.server = server
        self.url = f"http://{server.endpoint}"
        self.token = None

    def call(self, path, **request):
        headers = {"Authorization": self.token} if self.token else {}
        asked = urllib.request.Request(f"{self.url}/v3/{path}", json.dumps(request).encode(), headers)
        with urllib.request.urlopen(asked, timeout=30) as answer:
            return json.load(answer)

    def put(self, key, value, **more):
        """Returns the revision."""
        return int(self.call("kv/put", key=encoded(key), value=encoded(value), **more)["header"]["revision"])

    def put_all(self, keys, value="v"):
        puts = [{"request_put": {"key": encoded(key), "value": encoded(value)}} for key in keys]
        for first in range(0, len(puts), 128):
            self.call("kv/txn", success=puts[first:first + 128])

    def delete(self, key):
        self.call("kv/deleterange", key=encoded(key))

    def pair(self, key):
        return self.call("kv/range", key=encoded(key)).get("kvs", [None])[0]

    def get(self, key):
        pair = self.pair(key)
        return pair and base64.b64decode(pair.get("value", ""))

    def lease(self, seconds=600):
        return int(self.call("lease/grant", TTL=seconds)["ID"])

    def enqueue(self, name, value=""):
        """Joins a lock or, with a value, an election, as etcd's clients do. Returns the lease."""
        lease = self.lease()
        self.put(f"{name}/{lease:x}", value, lease=lease)
        return lease

    def add_user(self, name, *permissions):
        """Its password is its name. Each permission is a type, a key and the end of its range."""
        self.call("auth/user/add", name=name, password=name)
        self.call("auth/role/add", name=name)
        for kind, key, end in permissions:
            self.call(
                "auth/role/grant", name=name, perm={"permType": kind, "key": encoded(key), "range_end": encoded(end)})
        self.call("auth/user/grant", user=name, role=name)

    def enable_authentication(self):
        self.add_user("root")
        self.call("auth/enable")
        self.token = self.call("auth/authenticate", name="root", password="root")["token"]
