"""Concurrent calls that publish an event each, in shared requests."""

from __future__ import annotations

import contextvars
import os
import threading
import time
from collections import OrderedDict
from typing import Any

from ._connection import Connections, Request, unreachable
from ._errors import EdgerelayError, answer_of
from ._retry import repeated

_MAX_REQUESTS = 2
"""The number of requests in flight from which calls wait for a batch."""

_MAX_EVENT_BYTES = 64 << 10
"""A size of body that every node reads from a single request. Larger events are sent alone."""

_MAX_EVENTS = 1000
_MAX_BYTES = 1 << 20
"""The limits of a batch. Common proxies allow this size by default."""


class _Call:
    def __init__(self, id: str, body: bytes) -> None:
        self.id, self.body = id, body
        self.ready = threading.Event()
        """Set when the call has to send `batch`, or when another call has sent its event."""
        self.batch: list[_Call] = []
        self.result: dict[str, Any] | EdgerelayError | None = None
        """What a single request would have returned or raised. It is None if the event must be sent alone."""


class _Queue:
    """The calls of one process. There is no thread of its own: the newest call of a batch sends the request."""

    def __init__(self) -> None:
        self.process = os.getpid()
        self._lock = threading.RLock()  # a signal handler may publish
        self._waiting: OrderedDict[_Call, None] = OrderedDict()
        self._sending: set[_Call] = set()

    def enter(self, call: _Call) -> None:
        with self._lock:
            self._waiting[call] = None
            self._start()

    def leave(self, call: _Call) -> None:
        with self._lock:
            self._waiting.pop(call, None)
            self._sending.discard(call)
            self._start()
        for other in call.batch:
            other.ready.set()

    def _start(self) -> None:
        if len(self._sending) >= _MAX_REQUESTS or not self._waiting:
            return
        batch: list[_Call] = []
        size = 0
        while self._waiting and len(batch) < _MAX_EVENTS and size + _MAX_EVENT_BYTES < _MAX_BYTES:
            batch.append(self._waiting.popitem(last=False)[0])
            size += len(batch[-1].body) + 1
        sender = batch[-1]  # its timeout ends last
        sender.batch = batch
        self._sending.add(sender)
        sender.ready.set()


class Collector:
    """Sends the first tries of concurrent calls in batches.

    Retries are sent alone. So is an event that a batch refuses, because the cause may be another event, and a batch has
    no status or Retry-After for each event.
    """

    def __init__(self, connections: Connections, retries: int, timeout: float) -> None:
        self._connections, self._retries, self._timeout = connections, retries, timeout
        self._queue = _Queue()

    def publish(self, id: str, body: bytes) -> dict[str, Any]:
        def once(tries: int) -> dict[str, Any]:
            end = time.monotonic() + self._timeout
            result = self._collect(_Call(id, body), end) if tries == 0 and len(body) <= _MAX_EVENT_BYTES else None
            if isinstance(result, EdgerelayError):
                raise result
            return result or self._send_alone(body, end)

        return repeated(self._retries, True, once)

    def _collect(self, call: _Call, end: float) -> dict[str, Any] | EdgerelayError | None:
        queue = self._queue
        if queue.process != os.getpid():  # after a fork, the threads of the other calls don't exist
            queue = self._queue = _Queue()
        try:
            queue.enter(call)
            if not call.ready.wait(_seconds_until(end)):
                raise unreachable(TimeoutError("timed out"))
            if len(call.batch) == 1:
                return self._send_alone(call.body, end)
            if call.batch:  # in an empty context, so that the other events don't get this call's trace
                contextvars.Context().run(self._send_batch, call.batch, end)
            return call.result
        finally:
            queue.leave(call)

    def _send_alone(self, body: bytes, end: float) -> dict[str, Any]:
        request = Request("POST", "/api/events", {}, body, {"Content-Type": "application/json"})
        return answer_of(self._connections.send(request, _seconds_until(end)))

    def _send_batch(self, calls: list[_Call], end: float) -> None:
        lines = b"\n".join(call.body for call in calls)
        request = Request("POST", "/api/events/batch", {}, lines, {"Content-Type": "application/x-ndjson"})
        try:
            response = self._connections.send(request, _seconds_until(end))
            results = answer_of(response)["data"]
        except EdgerelayError as error:
            if error.temporary and error.code != "unavailable" and (self._retries > 0 or error.code != "overloaded"):
                for call in calls:
                    call.result = error._with_id(call.id)
            return
        if not isinstance(results, list) or len(results) != len(calls):
            return
        for call, result in zip(calls, results, strict=True):
            if "error" not in result:
                call.result = {"data": result}
            elif (refusal := result["error"])["code"] == "outcome_unknown":
                call.result = EdgerelayError(
                    refusal["code"],
                    refusal["message"],
                    status=503,
                    retry_after=1,
                    request_id=response.headers.get("X-Request-Id"),
                )


def _seconds_until(end: float) -> float:
    seconds = end - time.monotonic()
    if seconds <= 0:
        raise unreachable(TimeoutError("timed out"))
    return seconds
