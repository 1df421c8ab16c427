"""Runs nginx and haproxy in front of members. Both have their defaults, as far as they start with them."""

import contextlib
import pathlib
import socket
from collections.abc import Iterator

from framework.deployment.shipped import running
from framework.members.servers import eventually, free_ports


@contextlib.contextmanager
def nginx(folder: pathlib.Path, location: str, listen: str = "", http: str = "") -> Iterator[str]:
    """Gives its address. The other arguments are added to the parts of the configuration that have their names."""
    (port,) = free_ports(1)
    paths = "".join(f"{name}_temp_path {name};" for name in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
    (folder / "nginx.conf").write_text(f"""
        daemon off; master_process off; pid pid; events {{}}
        http {{
            access_log off; {paths} {http}
            server {{ listen 127.0.0.1:{port} {listen}; location / {{ {location} }} }}
        }}""")
    yield from serve(["/usr/sbin/nginx", "-e", "stderr", "-p", folder, "-c", "nginx.conf"], port, folder)


@contextlib.contextmanager
def haproxy(folder: pathlib.Path, endpoints: list[str]) -> Iterator[str]:
    """Gives its address. It passes each connection to the next endpoint, and its first one to the first."""
    (port,) = free_ports(1)
    # The connection by which `serve` finds that it listens takes one turn.
    turns = [endpoints[-1], *endpoints[:-1]]
    servers = "".join(f"  server s{number} {each}\n" for number, each in enumerate(turns))
    (folder / "haproxy.cfg").write_text(f"listen members\n  bind 127.0.0.1:{port}\n{servers}")
    yield from serve(["/usr/sbin/haproxy", "-db", "-f", folder / "haproxy.cfg"], port, folder)


def serve(command: list, port: int, folder: pathlib.Path) -> Iterator[str]:
    def listens() -> bool:
        assert process.poll() is None, (folder / "log").read_text()
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", port)) == 0

    with running(command, folder / "log") as process:
        try:
            eventually(listens)
            yield f"127.0.0.1:{port}"
        finally:
            process.kill()
