"""`etcd --check` beside a unit that the operator has written."""

import os
import subprocess

import pytest

from framework.members.servers import OURS


@pytest.mark.parametrize("start", [
    '/bin/bash -c "GOMAXPROCS=$(nproc) ETCD --cert-file=\\"${CERTIFICATE}\\" $MORE"',
    "ETCD \\\n  --cert-file ${CERTIFICATE} $MORE",
], ids=["shell", "direct"])
def test_the_check_takes_the_variables_and_flags_of_the_unit(start, tmp_path):
    (tmp_path / "etcd.conf").write_text(f"""ETCD_NAME=own
        CERTIFICATE="{tmp_path}/no such.crt"
        MORE="--key-file={tmp_path}/etcd.conf --listen-client-urls=https://127.0.0.1:1"
        ETCD_ADVERTISE_CLIENT_URLS=https://127.0.0.1:1""")
    (tmp_path / "system").mkdir()
    (tmp_path / "system/etcd.service").write_text(f"""[Service]
        WorkingDirectory={tmp_path}
        EnvironmentFile=-{tmp_path}/etcd.conf
        ExecStart={start.replace("ETCD", str(OURS))}""")
    script = f"mount --bind {tmp_path} /etc/systemd && exec {OURS} --check"
    done = subprocess.run(
        ["unshare", "--mount", "--net", "sh", "-c", script], env={"PATH": os.environ["PATH"]}, capture_output=True,
        text=True, check=False)
    assert done.returncode == 1 and "no such.crt" in done.stdout, done
    assert "the member is that of etcd.service" in done.stdout and "own.etcd" in done.stdout
