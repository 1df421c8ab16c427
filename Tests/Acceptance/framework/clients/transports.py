"""The ways by which clients reach a server. Each takes and gives messages as the dictionaries of their JSON."""

import base64
import contextlib
import http.client
import json
import pathlib
import subprocess
from collections.abc import Iterator
from typing import Any

import websocket
from google.protobuf import json_format

from framework.clients.rpc import Client, message
from framework.members.servers import Server, free_ports
from framework.security.certificates import LOCAL, make

Message = dict[str, Any]
SECONDS = 120


def encoded(data: bytes) -> str:
    return base64.b64encode(data).decode()


class TwoPortServer(Server):
    """A member with a second client port for TLS, without which JSON does not go over HTTP/2."""

    def __init__(self, binary: str, folder: pathlib.Path, *flags: str) -> None:
        authority = make(folder, "ca")
        certificate, key = make(folder, "server", authority, LOCAL)
        super().__init__(binary, f"--cert-file={certificate}", f"--key-file={key}", *flags)
        self.secure_url = f"https://127.0.0.1:{free_ports(1)[0]}"
        self.flags.append(f"--listen-client-urls=http://{self.endpoint},{self.secure_url}")
        self.curl = ["curl", "-sSN", "--http2", "--cacert", str(authority[0]), "--max-time", str(SECONDS)]


class GRPC:
    def __init__(self, endpoint: str) -> None:
        self.client = Client(endpoint)

    def call(self, method: str, request: Message) -> Message:
        service = self.client.lease if method.startswith("Lease") else self.client.kv
        answer = service(method, json_format.ParseDict(request, message(f"{method}Request")()), timeout=SECONDS)
        return dict(json_format.MessageToDict(answer, preserving_proto_field_name=True))

    def watch(self, request: Message) -> Iterator[Message]:
        requests = iter([json_format.ParseDict(request, message("WatchRequest")())])
        answers = self.client.stream("etcdserverpb.Watch", "Watch", requests, "", "WatchResponse", SECONDS)
        try:
            for answer in answers:
                yield json_format.MessageToDict(answer, preserving_proto_field_name=True)
        finally:
            answers.cancel()


class JSON:
    """What the ways through the gateway share. Each unit of framing has to be one whole message."""

    def __init__(self, server: TwoPortServer) -> None:
        self.server = server

    def units(self, path: str, body: bytes) -> Iterator[bytes]:
        raise NotImplementedError

    def call(self, method: str, request: Message) -> Message:
        path = f"lease/{method.removeprefix('Lease')}" if method.startswith("Lease") else f"kv/{method}"
        return dict(json.loads(next(self.units(f"/v3/{path.lower()}", json.dumps(request).encode()))))

    def watch(self, request: Message) -> Iterator[Message]:
        for unit in self.units("/v3/watch", json.dumps(request).encode()):
            # etcd sends the end of a long line as a chunk of its own.
            if unit.strip():
                yield json.loads(unit)["result"]


class HTTP1(JSON):
    """The units of a watch are chunks."""

    def units(self, path: str, body: bytes) -> Iterator[bytes]:
        with contextlib.closing(http.client.HTTPConnection(self.server.endpoint, timeout=SECONDS)) as link:
            link.request("POST", path, body)
            answer = link.getresponse()
            if path != "/v3/watch":
                yield answer.read()
                return
            while size := int(answer.fp.readline(), 16):
                yield answer.fp.read(size)
                assert answer.fp.read(2) == b"\r\n"


class HTTP2(JSON):
    """The units are the lines that curl prints."""

    def units(self, path: str, body: bytes) -> Iterator[bytes]:
        command = [*self.server.curl, "--include", "--data-binary", "@-", self.server.secure_url + path]
        with subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE) as curl:
            assert curl.stdin and curl.stdout
            try:
                curl.stdin.write(body)
                curl.stdin.close()
                assert curl.stdout.readline().startswith(b"HTTP/2 ")
                while curl.stdout.readline().strip():
                    pass
                yield from curl.stdout
            finally:
                curl.kill()


class WebSocket(JSON):
    """The units are frames."""

    def units(self, path: str, body: bytes) -> Iterator[bytes]:
        link = websocket.create_connection(f"ws://{self.server.endpoint}{path}", SECONDS, skip_utf8_validation=True)
        try:
            link.send(body)
            while True:
                yield link.recv_frame().data
        finally:
            link.shutdown()
