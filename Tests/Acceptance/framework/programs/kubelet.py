"""Stands in for the kubelet: runs the static pod of etcd with its volumes, anew whenever its manifest changes.

The machine's own root folder stands for the image.
"""

import pathlib
import shlex
import subprocess
import time

import yaml

MANIFEST = pathlib.Path("/etc/kubernetes/manifests/etcd.yaml")


def start(manifest):
    pod = yaml.safe_load(manifest)["spec"]
    (container,) = pod["containers"]
    paths = {each["name"]: each["hostPath"]["path"] for each in pod["volumes"]}
    lines = [["mount", "--bind", paths[each["name"]], each["mountPath"]] for each in container["volumeMounts"]]
    script = "\n".join(map(shlex.join, [*lines, ["exec", *container["command"]]]))
    return subprocess.Popen(["unshare", "--mount", "sh", "-ec", script], env={"PATH": "/usr/local/bin:/usr/bin"})


known, process = None, None
while True:
    try:
        found = MANIFEST.read_text()
    except FileNotFoundError:
        found = None
    if found != known:
        if process:
            process.terminate()
            process.wait()
        known, process = found, found and start(found)
    time.sleep(0.2)
