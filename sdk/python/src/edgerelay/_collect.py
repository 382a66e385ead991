"""Concurrent calls that publish an event each, in shared requests."""

import contextvars
import os
import threading
import time
from collections import OrderedDict
from dataclasses import replace

from ._batch import MAX_BYTES, MAX_EVENTS
from ._connection import Connections
from ._errors import EdgerelayError, unreachable
from ._http import Request, Response, is_error, results_of
from ._json import encoded

_MAX_REQUESTS = 2
"""The number of requests in flight from which calls wait for a batch."""

_MAX_EVENT_BYTES = 64 << 10
"""A size of body that every node reads from a single request. Larger events are sent alone."""


class _Call:
    def __init__(self, id: str, body: bytes) -> None:
        self.id, self.body = id, body
        self.ready = threading.Event()
        """Set when the call has to send `batch`, or when another call has sent its event."""
        self.batch: list[_Call] = []
        self.result: Response | EdgerelayError | None = None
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
        while self._waiting and len(batch) < MAX_EVENTS and size + _MAX_EVENT_BYTES < MAX_BYTES:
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

    def __init__(self, connections: Connections, retries: int | None) -> None:
        self._connections, self._retries = connections, retries
        self._queue = _Queue()

    def send(self, request: Request) -> Response:
        """Sends a request, in a batch if it is the first try to publish an event and other calls are in flight."""
        if not request.event_id or not request.body or len(request.body) > _MAX_EVENT_BYTES:
            return self._connections.send(request)
        end = time.monotonic() + request.timeout
        result = self._collect(_Call(request.event_id, request.body), request, end)
        if isinstance(result, EdgerelayError):
            raise result
        return result or self._send(request, end)

    def _collect(self, call: _Call, request: Request, end: float) -> Response | EdgerelayError | None:
        queue = self._queue
        if queue.process != os.getpid():  # after a fork, the threads of the other calls don't exist
            queue = self._queue = _Queue()
        try:
            queue.enter(call)
            if not call.ready.wait(_seconds_until(end)):
                raise unreachable(TimeoutError("timed out"))
            if len(call.batch) == 1:
                return self._send(request, end)
            if call.batch:  # in an empty context, so that the other events don't get this call's trace
                contextvars.Context().run(self._send_batch, call.batch, request, end)
            return call.result
        finally:
            queue.leave(call)

    def _send(self, request: Request, end: float) -> Response:
        return self._connections.send(replace(request, timeout=_seconds_until(end)))

    def _send_batch(self, calls: list[_Call], request: Request, end: float) -> None:
        lines = b"\n".join(call.body for call in calls)
        headers = {**request.headers, "Content-Type": "application/x-ndjson"}
        try:
            response = self._send(replace(request, target="/api/events/batch", body=lines, headers=headers), end)
            results = results_of(response)["data"]
        except EdgerelayError as error:
            if error.temporary and error.code != "unavailable" and (self._retries != 0 or error.code != "overloaded"):
                for call in calls:
                    call.result = error._with_id(call.id)
            return
        if len(results) != len(calls):
            return
        for call, result in zip(calls, results, strict=True):
            if not (refusal := result.get("error")):
                call.result = replace(response, body=encoded({"success": True, "data": result}))
            elif is_error(refusal) and refusal["code"] == "outcome_unknown":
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
