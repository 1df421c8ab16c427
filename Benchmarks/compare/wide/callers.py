"""The interfaces of a member. Requests are encoded before a measurement, and responses are decoded after it."""

import collections
import http.client
import json
import queue
import re
import threading
import zlib
from collections.abc import Iterable, Iterator
from typing import Any

import websocket
from google.protobuf import json_format

from framework.clients.rpc import Client, message, modules

METHODS = {
    method.name: method for module in modules.values() for service in module.DESCRIPTOR.services_by_name.values()
    for method in service.methods}
# The paths of JSON that do not follow from the name of their method.
PATHS = {
    "Compact": "kv/compaction", "Watch": "watch", "Lock": "lock/lock", "UserGrantRole": "auth/user/grant",
    "UserRevokeRole": "auth/user/revoke", "UserChangePassword": "auth/user/changepw",
    "RoleGrantPermission": "auth/role/grant", "RoleRevokePermission": "auth/role/revoke"}
SECONDS = 300

Fields = dict[str, Any]


def request(method: str, fields: Fields) -> Any:
    return message(METHODS[method].input_type.name)(**fields)


def path(method: str) -> str:
    service = METHODS[method].containing_service.name
    rest = re.sub("^(Member|User|Role)", r"\1/", method if method == "Authenticate" else method.removeprefix(service))
    return "/v3/" + PATHS.get(method, f"{service}/{rest}".lower())


class Caller:
    """Speaks gRPC."""

    def __init__(self, endpoint: str, credentials: Any = None) -> None:
        self.endpoint, self.credentials, self.token = endpoint, credentials, ""
        self.client = Client(endpoint, ("grpc.use_local_subchannel_pool", 1), credentials=credentials)

    @property
    def options(self) -> Fields:
        return {"timeout": SECONDS, "metadata": [("token", self.token)] if self.token else []}

    def method(self, name: str, kind: str = "unary_unary") -> Any:
        return getattr(self.client.channel, kind)(f"/{METHODS[name].containing_service.full_name}/{name}")

    def encode(self, method: str, fields: Fields) -> bytes:
        return bytes(request(method, fields).SerializeToString())

    def decode(self, method: str, response: bytes) -> Any:
        return message(METHODS[method].output_type.name).FromString(response)

    def digest(self, method: str, response: bytes) -> int:
        """A checksum of all but the headers."""
        decoded = self.decode(method, response)
        for each in (decoded, *(step.ListFields()[0][1] for step in getattr(decoded, "responses", ()))):
            each.ClearField("header")
        return zlib.crc32(decoded.SerializeToString())

    def call(self, method: str, body: bytes) -> bytes:
        return bytes(self.method(method)(body, **self.options))

    def stream(self, method: str, bodies: Iterable[bytes]) -> Iterator[bytes]:
        ended = threading.Event()

        def requests() -> Iterator[bytes]:
            yield from bodies
            # The gRPC proxy ends a stream whose client has ended its side.
            if METHODS[method].client_streaming:
                ended.wait()

        call = self.method(method, "stream_stream")(requests(), **self.options)
        try:
            yield from call
        finally:
            ended.set()
            call.cancel()

    def reconnect(self) -> None:
        self.close()
        Caller.__init__(self, self.endpoint, self.credentials)

    def close(self) -> None:
        self.client.close()

    def ask(self, method: str, **fields: Any) -> Any:
        return self.decode(method, self.call(method, self.encode(method, fields)))

    def begin(self, method: str, **fields: Any) -> Any:
        """Returns the future of a call."""
        return self.method(method).future(self.encode(method, fields), **self.options)

    def flood(self, method: str, requests: Iterable[Fields], at_once: int = 200) -> None:
        under_way: collections.deque[Any] = collections.deque()
        for fields in requests:
            under_way.append(self.begin(method, **fields))
            if len(under_way) == at_once:
                under_way.popleft().result()
        for each in under_way:
            each.result()


class JSONCaller(Caller):
    """Speaks JSON over HTTP/1.1."""

    def __init__(self, endpoint: str) -> None:
        super().__init__(endpoint)
        self.link = http.client.HTTPConnection(endpoint, timeout=SECONDS)

    def encode(self, method: str, fields: Fields) -> bytes:
        return str(json_format.MessageToJson(request(method, fields), indent=None)).encode()

    def decode(self, method: str, response: bytes) -> Any:
        return json_format.Parse(response, message(METHODS[method].output_type.name)(), ignore_unknown_fields=True)

    def digest(self, method: str, response: bytes) -> int:
        return zlib.crc32(re.sub(rb'"header":\{.*?\}|\s', b"", response))

    def post(self, method: str, body: bytes) -> http.client.HTTPResponse:
        self.link.request("POST", path(method), body, {"Authorization": self.token} if self.token else {})
        response = self.link.getresponse()
        assert response.status == 200, response.read()
        return response

    def call(self, method: str, body: bytes) -> bytes:
        return self.post(method, body).read()

    def stream(self, method: str, bodies: Iterable[bytes]) -> Iterator[bytes]:
        try:
            yield from map(self.result, self.post(method, b"\n".join(bodies)))
        finally:
            self.link.close()

    @staticmethod
    def result(line: bytes) -> bytes:
        return line.strip().removeprefix(b'{"result":')[:-1]

    def reconnect(self) -> None:
        self.link.close()


class WebSocketCaller(JSONCaller):
    def frames(self, method: str, bodies: Iterable[bytes]) -> Iterator[bytes]:
        link = websocket.create_connection(
            f"ws://{self.endpoint}{path(method)}?method=POST", SECONDS, skip_utf8_validation=True)
        try:
            for body in bodies:
                link.send(body)
            while True:
                yield link.recv_frame().data
        finally:
            link.shutdown()

    def stream(self, method: str, bodies: Iterable[bytes]) -> Iterator[bytes]:
        return map(self.result, self.frames(method, bodies))


class Watching:
    """A watch stream of gRPC that takes requests for as long as it is open."""

    def __init__(self, caller: Caller) -> None:
        self.caller = caller
        self.requests: queue.SimpleQueue[bytes] = queue.SimpleQueue()
        self.responses = caller.stream("Watch", iter(self.requests.get, b""))

    def ask(self, requests: list[Fields]) -> list[Any]:
        """Returns one response for each request."""
        for fields in requests:
            self.requests.put(self.caller.encode("Watch", fields))
        return [self.caller.decode("Watch", next(self.responses)) for _ in requests]

    def close(self) -> None:
        self.requests.put(b"")
        self.responses = iter(())


def events(caller: Caller, responses: Iterator[bytes], count: int) -> int:
    """Reads so many events, and returns a checksum that does not depend on how they were put into responses."""
    total = 0
    while count > 0:
        response = next(responses)
        if isinstance(caller, JSONCaller):
            found = [json.dumps(each, sort_keys=True).encode() for each in json.loads(response).get("events", ())]
        else:
            found = [each.SerializeToString() for each in caller.decode("Watch", response).events]
        count, total = count - len(found), total + sum(map(zlib.crc32, found))
    return total
