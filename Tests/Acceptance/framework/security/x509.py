"""Writes certificates field by field, also such as no tool would make. openssl makes the keys and the signatures."""

import base64
import dataclasses
import ipaddress
import itertools
import pathlib
import subprocess
import time
from collections.abc import Sequence

SERVER, CLIENT, ANY_PURPOSE = "1.3.6.1.5.5.7.3.1", "1.3.6.1.5.5.7.3.2", "2.5.29.37.0"
ANY_POLICY = "2.5.29.32.0"
NULL = b"\x05\x00"
SERIALS = itertools.count(1000)


def element(tag: int, *parts: bytes) -> bytes:
    content = b"".join(parts)
    if len(content) < 128:
        return bytes([tag, len(content)]) + content
    size = len(content).to_bytes((len(content).bit_length() + 7) // 8, "big")
    return bytes([tag, 128 + len(size)]) + size + content


def sequence(*parts: bytes) -> bytes:
    return element(0x30, *parts)


def integer(value: int, tag: int = 2) -> bytes:
    return element(tag, value.to_bytes(value.bit_length() // 8 + 1, "big", signed=True))


def identifier(text: str) -> bytes:
    first, second, *rest = map(int, text.split("."))
    digits: list[int] = []
    for number in (40 * first + second, *rest):
        shifts = range(max(number.bit_length() - 1, 0) // 7 * 7, -1, -7)
        digits += [number >> shift & 127 | (128 if shift else 0) for shift in shifts]
    return element(6, bytes(digits))


def subject(common_name: str, string_type: int = 12) -> bytes:
    return sequence(element(0x31, sequence(identifier("2.5.4.3"), element(string_type, common_name.encode()))))


def extension(name: str, value: bytes, critical: bool = False) -> bytes:
    return sequence(identifier(name), b"\x01\x01\xff" if critical else b"", element(4, value))


def general_name(text: str) -> bytes:
    """`DNS:a`, `IP:10.0.0.1`, `IP:10.0.0.0/8`, `URI:…`, `email:…` or `dir:common name`."""
    kind, _, value = text.partition(":")
    if kind == "dir":
        return element(0xa4, subject(value))
    if kind == "IP":
        network = ipaddress.ip_network(value)
        return element(0x87, network.network_address.packed, network.netmask.packed if "/" in value else b"")
    return element({"email": 0x81, "DNS": 0x82, "URI": 0x86}[kind], value.encode())


def names(*texts: str, critical: bool = False) -> bytes:
    return extension("2.5.29.17", sequence(*map(general_name, texts)), critical)


def basic_constraints(is_authority: bool = True, path_length: int | None = None) -> bytes:
    limit = b"" if path_length is None else integer(path_length)
    return extension("2.5.29.19", sequence(b"\x01\x01\xff" if is_authority else b"", limit), True)


def key_usage(*usages: str) -> bytes:
    order = ["digitalSignature", "nonRepudiation", "keyEncipherment", "dataEncipherment", "keyAgreement", "keyCertSign"]
    bits = sum(128 >> order.index(each) for each in usages)
    return extension("2.5.29.15", element(3, bytes([0, bits])), True)


def purposes(*identifiers: str) -> bytes:
    return extension("2.5.29.37", sequence(*map(identifier, identifiers)))


def name_constraints(permitted: Sequence[str] = (), excluded: Sequence[str] = (), critical: bool = True) -> bytes:
    lists = [element(tag, *(sequence(general_name(each)) for each in texts))
             for tag, texts in ((0xa0, permitted), (0xa1, excluded)) if texts]
    return extension("2.5.29.30", sequence(*lists), critical)


def policies(*identifiers: str) -> bytes:
    return extension("2.5.29.32", sequence(*(sequence(identifier(each)) for each in identifiers)))


def pem(label: str, content: bytes, width: int = 64) -> str:
    text = base64.b64encode(content).decode()
    lines = [text[start:start + width] for start in range(0, len(text), width)]
    return "\n".join([f"-----BEGIN {label}-----", *lines, f"-----END {label}-----", ""])


def openssl(*arguments: str | pathlib.Path, stdin: bytes = b"") -> bytes:
    return subprocess.run(["openssl", *arguments], input=stdin, check=True, capture_output=True).stdout


class Key:
    """A private key in a file. `kind` is `rsa:BITS`, `ec:CURVE` or the name of another algorithm."""

    def __init__(self, path: pathlib.Path, kind: str) -> None:
        self.path = path
        self.algorithm, _, size = kind.partition(":")
        option = {"rsa": "rsa_keygen_bits", "ec": "ec_paramgen_curve"}.get(self.algorithm)
        options = ["-pkeyopt", f"{option}:{size}"] if option else []
        openssl("genpkey", "-algorithm", self.algorithm, *options, "-out", path)
        self.public = openssl("pkey", "-in", path, "-pubout", "-outform", "DER")

    def signature_algorithm(self, digest: str, salt: int | None) -> bytes:
        if salt is not None:
            sha256 = sequence(identifier("2.16.840.1.101.3.4.2.1"), NULL)
            mask = sequence(identifier("1.2.840.113549.1.1.8"), sha256)
            parameters = sequence(element(0xa0, sha256), element(0xa1, mask), element(0xa2, integer(salt)))
            return sequence(identifier("1.2.840.113549.1.1.10"), parameters)
        if self.algorithm == "rsa":
            last = {"md5": 4, "sha1": 5, "sha224": 14, "sha256": 11, "sha512": 13}[digest]
            return sequence(identifier(f"1.2.840.113549.1.1.{last}"), NULL)
        if self.algorithm == "ec":
            return sequence(identifier("1.2.840.10045.4." + {"sha1": "1", "sha256": "3.2"}[digest]))
        return sequence(identifier({"ed25519": "1.3.101.112", "ed448": "1.3.101.113"}[self.algorithm]))

    def sign(self, message: bytes, digest: str, salt: int | None) -> bytes:
        file = self.path.with_suffix(".message")
        file.write_bytes(message)
        options = ["-digest", digest] if self.algorithm in ("rsa", "ec") else []
        if salt is not None:
            options += ["-pkeyopt", "rsa_padding_mode:pss", "-pkeyopt", f"rsa_pss_saltlen:{salt}"]
        return openssl("pkeyutl", "-sign", "-rawin", "-in", file, "-inkey", self.path, *options)


@dataclasses.dataclass
class Certificate:
    subject: bytes
    key: Key
    encoded: bytes = b""

    @property
    def pem(self) -> str:
        return pem("CERTIFICATE", self.encoded)


def issue(name: bytes, key: Key, issuer: Certificate | None, *extensions: bytes, days: tuple[int, float] = (-1, 90),
          version: int = 3, digest: str = "sha256", salt: int | None = None, serial: int | None = None) -> Certificate:
    """Signed by `issuer`, or by itself. `days` count from now; `salt` asks for RSASSA-PSS."""
    issuer = issuer or Certificate(name, key)
    algorithm = issuer.key.signature_algorithm(digest, salt)
    times = [time.strftime("%y%m%d%H%M%SZ", time.gmtime(time.time() + 86_400 * day)).encode() for day in days]
    signed = sequence(
        element(0xa0, integer(version - 1)) if version > 1 else b"", integer(serial or next(SERIALS)), algorithm,
        issuer.subject, sequence(*(element(0x17, each) for each in times)), name, key.public,
        element(0xa3, sequence(*extensions)) if extensions else b"")
    signature = element(3, b"\0", issuer.key.sign(signed, digest, salt))
    return Certificate(name, key, sequence(signed, algorithm, signature))
