"""Requests over all keys, and the JSON messages of a response that streams."""

import contextlib
import http.client
import json

from framework.clients.rpc import Client, message

ALL = {"key": b"k", "range_end": b"l"}


def delete(server, **deleted):
    """Returns a later revision."""
    with contextlib.closing(Client(server.endpoint)) as client:
        client.kv("DeleteRange", message("DeleteRangeRequest")(**deleted))
        return client.kv("Put", message("PutRequest")(key=b"z")).header.revision


def json_messages(server, path, request, is_hurried):
    """The same over HTTP/1.1, at 2 MB/s."""
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", server.client_port, timeout=60)) as connection:
        connection.request("POST", path, json.dumps(request))
        response, held = connection.getresponse(), bytearray()
        while piece := response.readline(50_000):
            held += piece
            if held.endswith(b"\n"):
                yield json.loads(held)
                held.clear()
            else:
                yield None
            is_hurried.wait(len(piece) / 2e6)
        yield json.loads(held)
