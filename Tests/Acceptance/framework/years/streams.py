"""Streams that stay open for a whole test, while watchers and leases come and go in them."""

import queue

from framework.clients.rpc import message
from framework.years.calls import in_batches, put
from framework.years.work import delete, portions


class LastingStream:
    """It has no deadline, which the next jump of the clocks would pass. `with` ends it."""

    def __init__(self, client, service, method):
        self.client, self.request, self.requests = client, message(f"{method}Request"), queue.SimpleQueue()
        self.responses = client.stream(
            f"etcdserverpb.{service}", method, iter(self.requests.get, None), "", f"{method}Response")

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.requests.put(None)
        self.responses.cancel()

    def exchange(self, requests):
        """Sends messages with these fields, and returns as many responses."""
        for fields in requests:
            self.requests.put(self.request(**fields))
        return [next(self.responses) for _ in requests]


class LastingWatch(LastingStream):
    def __init__(self, client):
        super().__init__(client, "Watch", "Watch")

    def watch(self, times):
        """Creates a watcher of a new key, gets an event and cancels the watcher."""
        for keys in portions(times):
            created = self.exchange([{"create_request": {"key": key}} for key in keys])
            in_batches(put(self.client, key) for key in keys)
            assert all(next(self.responses).events for _ in keys)
            ends = self.exchange([{"cancel_request": {"watch_id": each.watch_id}} for each in created])
            assert all(each.canceled for each in ends)
            delete(self.client, keys)
