"""What takes memory by the key has a bound: the keys of watchers, and one deletion of very many."""

import queue

import pytest

from framework.backup.undoing import Store, started
from framework.clients.rpc import message
from framework.members.servers import OURS, Server


def test_watchers_with_long_keys_are_refused_beyond_their_room_and_others_are_not():
    with started(OURS) as store:
        requests = queue.Queue()
        stream = store.client.stream(
            "etcdserverpb.Watch", "Watch", iter(requests.get, None), "WatchRequest", "WatchResponse", timeout=120)

        def refusal(size):
            requests.put(message("WatchRequest")(create_request={"key": b"k" * size}))
            return next(stream).cancel_reason

        assert [refusal(1 << 20) for _ in range(64)] == [""] * 64
        assert (refusal(4097), refusal(4096)) == ("etcdserver: too many watchers with long keys", "")
        requests.put(message("WatchRequest")(cancel_request={"watch_id": 0}))
        assert next(stream).canceled and refusal(1 << 20) == ""
        requests.put(None)


@pytest.mark.slow(keep=1)
def test_a_million_keys_are_deleted_under_a_limit_of_the_data_segment_and_the_member_starts_again():
    limit = ("prlimit", f"--data={4 << 30}")
    with Server(OURS) as server:
        store = Store(server.start(prefix=limit))
        store.fill(1_000_000)
        store.delete()
        server.kill()
        assert Store(server.start(prefix=limit)).read(count_only=True).count == 0
