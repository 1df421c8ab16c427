"""A name server and an /etc/hosts of a test's own. Only for tests that run `in_own_network`."""

import ipaddress
import pathlib
import socket
import struct
import threading

A, PTR, AAAA, SRV = 1, 12, 28, 33
SERVFAIL, NXDOMAIN, REFUSED = 2, 3, 5
SILENCE = -1


def encoded(name: str) -> bytes:
    """A name as labels; `|` stands for a dot inside of a label."""
    return b"".join(bytes([len(part)]) + part.replace("|", ".").encode() for part in name.split(".")) + b"\x00"


class NameService:
    """Answers from `records`; a name that ends in a key of `failures` gets that code instead."""

    def __init__(self, folder: pathlib.Path, address: str = "127.0.0.53", search: str = "") -> None:
        self.records: dict[str, list[tuple[int, bytes]]] = {}
        self.failures: dict[str, int] = {}
        self.folder = folder / "etc"
        self.folder.mkdir()
        (self.folder / "resolv.conf").write_text(f"nameserver {address}\nsearch {search}\noptions timeout:1 ndots:5\n")
        # Without `multi on` in this file, the C library takes only the first line of a name.
        (self.folder / "host.conf").write_text("")
        self.hosts("")
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        threading.Thread(target=self.serve, daemon=True).start()

    @property
    def prefix(self) -> list[str]:
        """Runs a command with these files in /etc, and Go's programs with the resolver of etcd's own builds."""
        script = 'for f in "$0"/*; do [ ! -e "/etc/${f##*/}" ] || mount --bind "$f" "/etc/${f##*/}" || exit; done'
        return ["unshare", "--mount", "sh", "-c", script + '; GODEBUG=netdns=go exec "$@"', str(self.folder)]

    def hosts(self, text: str) -> None:
        (self.folder / "hosts").write_text("127.0.0.1 localhost\n" + text)

    def host(self, name: str, *addresses: str) -> None:
        self.records[name] = [(AAAA if ":" in each else A, ipaddress.ip_address(each).packed) for each in addresses]

    def pointers(self, address: str, *names: str) -> None:
        self.records[ipaddress.ip_address(address).reverse_pointer] = [(PTR, encoded(each)) for each in names]

    def service(self, name: str, *targets: tuple[str, int]) -> None:
        self.records[name] = [(SRV, struct.pack(">HHH", 0, 0, port) + encoded(host)) for host, port in targets]

    def serve(self) -> None:
        while True:
            query, client = self.socket.recvfrom(4096)
            if answer := self.answer(query):
                self.socket.sendto(answer, client)

    def answer(self, query: bytes) -> bytes:
        """The answer to one question (RFC 1035)."""
        parts, at = [], 12
        while query[at]:
            parts.append(query[at + 1:at + 1 + query[at]].decode().lower())
            at += 1 + query[at]
        name, kind = ".".join(parts), struct.unpack(">H", query[at + 1:at + 3])[0]
        codes = [code for end, code in list(self.failures.items()) if name.endswith(end)]
        code = codes[0] if codes else 0 if name in self.records else NXDOMAIN
        if code == SILENCE:
            return b""
        data = [] if code else [each for its, each in self.records[name] if its == kind]
        head = query[:2] + struct.pack(">HHHHH", 0x8180 | code, 1, len(data), 0, 0)
        records = [b"\xc0\x0c" + struct.pack(">HHIH", kind, 1, 60, len(each)) + each for each in data]
        return head + query[12:at + 5] + b"".join(records)
