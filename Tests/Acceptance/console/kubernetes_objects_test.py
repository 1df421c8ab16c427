"""Kubernetes' objects, decoded by etcdctl and in the console."""

import json
import random
import re

import pytest
import yaml
from playwright.sync_api import expect

from framework.console.browsing import encoded
from framework.console.consoles import (
    browser,
    click,
    confirm,
    etcdctl,
    local_console,
    page,
    picture,
    region,
    run,
    store,
    value,
    visit,
)
from framework.deployment.control_plane import ControlPlane
from framework.members.servers import eventually
from framework.security.certificates import SecureCluster

__all__ = ["browser", "page", "store"]


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def message(fields):
    """Protobuf of numbers, texts, bytes and such dictionaries. A list is a repeated field."""
    def field(number, content):
        if isinstance(content, list):
            return b"".join(field(number, each) for each in content)
        if isinstance(content, int):
            return varint(number << 3) + varint(content % 2**64)
        data = {dict: message, str: str.encode, bytes: bytes}[type(content)](content)
        return varint(number << 3 | 2) + varint(len(data)) + data

    return b"".join(field(*each) for each in fields.items())


def stored(kind, fields, version="v1"):
    return b"k8s\0" + message({1: {1: version, 2: kind}, 2: fields})


def secret(password):
    return stored("Secret", {1: {1: "db", 12: {1: "applied", 2: password}}, 2: {1: "password", 2: password}})


def nested(levels):
    return {99: nested(levels - 1) if levels else 1}


def decoded(store, data, *flags):
    store.put("/object", data)
    done = run(etcdctl(store.server, "get", "/object", "--decode", "--print-value-only", *flags))
    assert done.returncode == 0, done.stderr
    return done.stdout


POD = stored("Pod", {
    1: {1: "web", 2: "", 8: {1: 1_700_000_000}, 17: {1: "kubectl"}},
    2: {2: [{1: "app", 8: {1: {1: "cpu", 2: {1: "500m"}}}, 10: {1: {3: {1: {1: 0, 2: 80}}}}}], 4: 0, 11: 0, 999: -1}})


def test_fields_have_the_names_that_kubectl_shows_or_their_numbers(store):
    container = {"name": "app", "resources": {"limits": {"cpu": "500m"}}, "livenessProbe": {"tcpSocket": {"port": 80}}}
    assert yaml.safe_load(decoded(store, POD)) == {
        "apiVersion": "v1", "kind": "Pod", "metadata": {"name": "web", "creationTimestamp": "2023-11-14T22:13:20Z"},
        "spec": {"containers": [container], "terminationGracePeriodSeconds": 0, "999": -1}}
    assert yaml.safe_load(decoded(store, stored("New", {1: {1: "n"}, 2: {1: ["a", "b"], 2: 7}}, "new/v9"))) == {
        "apiVersion": "new/v9", "kind": "New", "metadata": {"name": "n"}, "2": {"1": ["a", "b"], "2": 7}}


def test_any_text_stays_that_text_and_steers_no_terminal(store):
    pieces = ["a", "no", "1", ":", " ", "\n", "\n", "\t", "\r", "#", "-", '"', "\\", "é", "\x1b[2J", "\u202e", "\x85"]
    chance = random.Random(1)
    texts = {"".join(chance.choices(pieces, k=chance.randrange(6))) for _ in range(1500)}
    text = decoded(store, stored("ConfigMap", {2: [{1: each, 2: each} for each in sorted(texts)]}))
    assert yaml.safe_load(text)["data"] == {each: each for each in texts}
    assert not re.search("[\x1b\u202e\x85]", text)


def test_damaged_and_excessive_objects_are_printed_as_they_are(store):
    def lines(count):
        return {2: {1: "text", 2: "\n" * count}}

    for fields in (nested(31), lines(199_000)):
        assert decoded(store, stored("ConfigMap", fields)).startswith("apiVersion")
    for fields in (nested(32), lines(200_000), {1: 5}, {1: {8: {1: 2**62}}}, b"\x0a\xff\xff\xff\xff\x0f"):
        assert decoded(store, stored("ConfigMap", fields)).startswith("k8s\0")
    for place in range(len(POD)):
        store.put(f"/damaged/{place}", POD[:place] + bytes([POD[place] ^ 0x82]) + POD[place + 1:])
    done = run(etcdctl(store.server, "get", "/damaged/", "--prefix", "--decode"))
    assert done.returncode == 0 and done.stdout.count("/damaged/") == len(POD)


def test_etcdctl_hides_a_secret_until_it_is_asked_for(store):
    for password in ("hunter2", "hunter33"):
        store.put("/secret", secret(password))
    for command in ("get", "history"):
        hidden = run(etcdctl(store.server, command, "/secret", "--decode")).stdout
        assert "password: (hidden, 8 B)" in hidden and not re.search(f"hunter|{encoded('hunter')}", hidden)
        shown = run(etcdctl(store.server, command, "/secret", "--decode", "--show-secrets")).stdout
        assert f"password: {encoded('hunter33')}" in shown
        assert run(etcdctl(store.server, command, "/secret", "--decode", "-w", "json")).returncode == 128
    assert re.search(r"- +applied: hunter2\n", shown)
    for other in (secret("hunter2")[:-1], '{"kind":"Secret","apiVersion":"v1","data":"hunter2"}'):
        assert "hunter" not in decoded(store, other) and "hunter" in decoded(store, other, "--show-secrets")


def test_the_console_decodes_objects_hides_secrets_and_shows_damage_as_bytes(page, store):
    markup = "<img src=x onerror=alert(1)>"
    for text in ("old", markup):
        store.put("/registry/map", stored("ConfigMap", {1: {1: markup}, 2: {1: "page", 2: text}}))
    visit(page, store, "key=/registry/map")
    expect(region(page, "Key")).to_contain_text(f"KindConfigMapName{markup}")
    expect(page.locator("del, ins")).to_have_text(["page: old", f'page: "{markup}"'])
    assert page.locator("main img").count() == 0
    store.put("/registry/map", POD[:-3])
    expect(value(page)).to_contain_text("000000  6b 38 73 00")
    for password in ("hunter2", "hunter3"):
        store.put("/registry/secret", secret(password))
    for place, text in (("prefix=/registry/", "Kubernetes Secret"), ("key=/registry/secret", "Only hidden data")):
        visit(page, store, place)
        expect(page.locator("main")).to_contain_text(text)
        assert not re.search(f"hunter|{encoded('hunter')}", page.content())
    click(page, "Show data")
    expect(value(page)).to_contain_text("hunter3")


@pytest.mark.release
def test_what_an_apiserver_wrote_is_shown_as_by_kubectl_and_brought_back_in_the_console(page, tmp_path):
    with (SecureCluster(tmp_path, size=1) as cluster, local_console(cluster.members[0]) as console,
          ControlPlane(cluster, tmp_path).apiserver("--etcd-compaction-interval=0") as plane):
        plane.kubectl("create namespace shop")
        for words in ("create deployment web --image nginx:1.27 --port 80", "expose deployment web",
                      "set image deployment web nginx=nginx:1.28", "create secret generic db --from-literal pin=4711",
                      "create cronjob report --image report --schedule @daily"):
            plane.kubectl(f"--namespace shop {words}")
        listing = "--namespace shop get deployments,services,secrets,cronjobs --output"
        folders = {"Deployment": "deployments", "Service": "services/specs", "Secret": "secrets", "CronJob": "cronjobs"}
        keys = []
        for each in json.loads(plane.kubectl(f"{listing} json"))["items"]:
            keys.append(f"/registry/{folders[each['kind']]}/shop/{each['metadata']['name']}")
            words = ["get", keys[-1], "--decode", "--show-secrets", "--print-value-only"]
            del each["metadata"]["resourceVersion"]
            assert yaml.safe_load(run(etcdctl(cluster.members[0], *words)).stdout) == each
        visit(page, console, "key=/registry/deployments/shop/web")
        expect(page.locator("ins")).to_have_text(["generation: 2", "image: nginx:1.28"])
        picture(page, "deployment")
        visit(page, console, "key=/registry/secrets/shop/db")
        expect(value(page)).to_contain_text("pin: (hidden, 4 B)")
        picture(page, "secret")

        before = console.call("maintenance/status")["header"]["revision"]
        for key in (*keys, "/registry/namespaces/shop"):
            console.delete(key)
        eventually(lambda: not plane.kubectl(f"{listing} name").strip())
        visit(page, console, "prefix=/registry/")
        click(page, "Undo")
        page.get_by_label("Back to revision").fill(before)
        page.get_by_label("Leave alone").check()
        expect(region(page, "Plan")).to_contain_text("Create5")
        picture(page, "namespace")
        confirm(page, "Undo")
        eventually(lambda: len(plane.kubectl(f"{listing} name").split()) == 4)
