"""Takes the picture of the console for the manual: a key with its history, in a store with some others."""

import json
import re
import sys

from framework.console.browsing import Gateway, chromium
from framework.members.servers import OURS, Server


def fill(store):
    store.put_all((f"/registry/pods/default/web-{number:04}" for number in range(2400)), "p" * 2100)
    store.put_all((f"/registry/secrets/default/token-{number}" for number in range(310)), "s" * 900)
    store.put_all(f"/services/{name}/10.0.1.{host}" for name in ("api", "billing", "search") for host in (11, 12, 13))
    for name in ("features", "logging", "rate-limits"):
        store.put(f"/config/checkout/{name}", "{}")
    database = {"host": "db-1.internal", "port": 5432, "pool": {"min": 4, "max": 32}, "readOnly": False}
    for change in ({}, {"pool": {"min": 4, "max": 64}}, {"host": "db-2.internal"}):
        database |= change
        store.put("/config/checkout/database", json.dumps(database))
    for candidate in ("scheduler-a", "scheduler-b"):
        store.enqueue("/elections/scheduler", candidate)
    for _ in range(3):
        store.enqueue("/locks/migration")


def main(path):
    with Server(OURS, "--enable-ui", name="etcd1").start() as server, chromium() as browser:
        store = Gateway(server)
        fill(store)
        page = browser.new_context(viewport={"width": 1120, "height": 760}).new_page()
        page.goto(f"{store.url}/ui/#key=/config/checkout/database")
        page.get_by_role("treeitem", name="/registry/").wait_for()
        page.get_by_role("tree").press("End")
        page.keyboard.press("ArrowUp")
        page.keyboard.press("ArrowRight")
        page.get_by_role("tree").blur()
        for level in ("checkout/", "pods/"):
            page.get_by_role("treeitem", name=level).get_by_text(re.compile(r"\d [kM]?B")).wait_for()
        page.locator("ins").wait_for()
        page.screenshot(path=path)


if __name__ == "__main__":
    main(sys.argv[1])
