"""Handshakes, tokens and close frames of a WebSocket: each form goes to our server and to etcd."""

import contextlib
import http.client
import json

import pytest
import websocket

from framework.clients.rpc import Client, message
from framework.members.servers import OURS, REAL, Server


@pytest.fixture(scope="module")
def servers():
    """Ours and etcd with authentication on, each with a token of root."""
    with contextlib.ExitStack() as stack:
        pairs = []
        for binary in (OURS, REAL):
            server = stack.enter_context(Server(binary, "--bcrypt-cost=4")).start()
            for line in ("user add root:pw", "user grant-role root root", "auth enable"):
                assert server.etcdctl(*line.split())[0] == 0
            login = message("AuthenticateRequest")(name="root", password="pw")
            pairs.append((server, Client(server.endpoint).unary("etcdserverpb.Auth", "Authenticate", login).token))
        yield pairs


def connect(server, *headers):
    link = websocket.create_connection(f"ws://{server.endpoint}/v3/watch", timeout=20, header=list(headers))
    link.send(json.dumps({"create_request": {"key": "YQ=="}}))
    return contextlib.closing(link)


KNOWN, INVALID, MISSING = "", "invalid auth token", "user name is empty"


@pytest.mark.parametrize("headers, refusal", [
    (["Cookie: token={}"], KNOWN), (['Cookie: a=b; token="{}"; token=no'], KNOWN),
    (["Cookie: a=b", "Cookie: token={}"], KNOWN), (["Cookie: token={}", "Authorization: no"], KNOWN),
    (["Cookie: token={}", "Sec-WebSocket-Protocol: Bearer, no"], KNOWN),
    (["Sec-WebSocket-Protocol: Bearer,{}"], KNOWN), (["Sec-WebSocket-Protocol: chat, Bearer, {}"], KNOWN),
    (["Cookie: token=no", "Sec-WebSocket-Protocol: Bearer, {}"], INVALID),
    (["Cookie: Token={}"], MISSING), (["Cookie: my-token={}"], MISSING),
])
def test_a_token_comes_in_a_cookie_or_a_subprotocol(servers, headers, refusal):
    for server, token in servers:
        # The token reaches etcd 3.5 too, but it does not take the word Bearer off.
        keeps_bearer = server.binary == REAL and '"etcdserver":"3.5' in server.get("/version")[1]
        expected = INVALID if keeps_bearer and refusal == KNOWN else refusal
        with connect(server, *(header.format(token) for header in headers)) as link:
            reason = json.loads(link.recv())["result"].get("cancel_reason", "")
            assert reason.rpartition(": ")[2] == expected, server.binary


def code(number):
    return number.to_bytes(2, "big")


@pytest.mark.parametrize("payload, answer", [
    (b"", b""), (b"\x03", b""), (code(1000) + b"bye", code(1000)), (code(1013), code(1013)), (code(4999), code(4999)),
    *((code(number), code(1002)) for number in (0, 1004, 1005, 1006, 1014, 1015, 2999, 5000)),
    (code(1000) + b"\xff", code(1002)),
])
def test_a_close_frame_is_answered_with_its_code_if_that_may_be_sent(servers, payload, answer):
    for server, token in servers:
        with connect(server, f"Cookie: token={token}") as link:
            link.recv()
            link.send(payload, websocket.ABNF.OPCODE_CLOSE)
            frame = link.recv_frame()
            assert (frame.opcode, frame.data[:2]) == (websocket.ABNF.OPCODE_CLOSE, answer), server.binary
            link.shutdown()


@pytest.mark.parametrize("method, changed, status", [
    ("GET", {"Upgrade": "WebSocket", "Connection": "keep-alive, Upgrade"}, 101),
    ("GET", {"Upgrade": "other, websocket"}, 101), ("GET", {"Sec-WebSocket-Version": "8, 13"}, 101),
    ("GET", {"Sec-WebSocket-Version": "8"}, 400), ("GET", {"Sec-WebSocket-Key": ""}, 400), ("POST", {}, 405),
    ("POST", {"Connection": "close"}, 200),
])
def test_a_handshake_is_answered_as_by_etcd(servers, method, changed, status):
    headers = {
        "Upgrade": "websocket", "Connection": "Upgrade", "Sec-WebSocket-Version": "13",
        "Sec-WebSocket-Key": "dGhlIHNhbXBsZSBub25jZQ==", **changed}
    for server, token in servers:
        with contextlib.closing(http.client.HTTPConnection(server.endpoint, timeout=20)) as link:
            body = '{"key": "YQ=="}' if method == "POST" else None
            link.request(method, "/v3/kv/range", body, {**headers, "Authorization": token})
            assert link.getresponse().status == status, server.binary
