"""Batches of events."""

from __future__ import annotations

import os
import time
import uuid
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import TYPE_CHECKING, Any, cast

from ._errors import BatchError, EdgerelayError
from ._http import Steps
from ._json import encoded
from ._retry import RETRIES, Tries
from ._servers import Servers

if TYPE_CHECKING:
    from ._routes import NewEvent, Receipt

_MAX_EVENTS = 1000
_MAX_BYTES = 8 << 20
"""The limits of one request."""


def new_id() -> str:
    """Returns a new event id: `evt_` and 32 hex digits.

    The digits are the time in µs and 9 random bytes, because a node stores ids that sort by time with less work.
    """
    return f"evt_{time.time_ns() // 1000:014x}{os.urandom(9).hex()}"


def id_of(event: NewEvent) -> str:
    """Returns an event's id as it is sent, or a new one."""
    id = event.get("id") or new_id()
    return str(id) if isinstance(id, uuid.UUID) else id


@dataclass
class _Item:
    """An event as a line of NDJSON."""

    id: str
    line: bytes = b""
    result: Receipt | EdgerelayError | None = None
    refusals: int = 0
    """How often a node was too busy for the event."""


class Batch:
    """Publishes events in as few requests as possible, one after the other."""

    def __init__(
        self, post: Callable[[int, bytes], Steps[dict[str, Any]]], servers: Servers, retries: int | None
    ) -> None:
        self._post, self._servers, self._retries = post, servers, retries
        self._results: list[Receipt | EdgerelayError] = []
        self._stop: EdgerelayError | None = None
        """An error that later requests would get, too."""

    def publish(self, events: Iterable[NewEvent]) -> Steps[list[Receipt]]:
        items: list[_Item] = []
        size = 0
        for event in events:
            item = _item(event)
            if len(items) == _MAX_EVENTS or size + len(item.line) > _MAX_BYTES:
                yield from self._flush(items)
                items, size = [], 0
            items.append(item)
            size += len(item.line)
        yield from self._flush(items)
        if any(isinstance(result, EdgerelayError) for result in self._results):
            raise BatchError(self._results)
        return cast("list[Receipt]", self._results)

    def _flush(self, items: list[_Item]) -> Steps[None]:
        """Sends the items until each one is accepted or permanently rejected, or the retries are used up."""
        left = [item for item in items if not item.result]
        tries = Tries(self._servers, self._retries, True)
        while left:
            yield from self._send(left)
            left = [item for item in left if isinstance(item.result, EdgerelayError) and item.result.temporary]
            if self._retries is None:
                left = [item for item in left if item.refusals <= RETRIES]
            if self._stop or not left:
                break
            tries.server = self._servers.current  # it has refused the events
            try:
                yield tries.failed(cast("EdgerelayError", left[0].result))
            except EdgerelayError:
                break
        self._results += [item.result for item in items if item.result is not None]

    def _send(self, items: list[_Item]) -> Steps[None]:
        try:
            if self._stop:
                raise self._stop
            reply = yield from self._post(len(items), b"".join(item.line for item in items))
        except EdgerelayError as error:
            if error.temporary or error.status in (401, 403) or 300 <= error.status < 400:
                self._stop = error
            for item in items:
                item.result = error._with_id(item.id)
            return
        for item, answer in zip(items, reply["data"], strict=True):
            item.result = answer
            if refusal := answer.get("error"):
                id = answer.get("id", item.id)
                item.result = EdgerelayError(refusal["code"], refusal["message"], field=refusal.get("field"), id=id)
                item.refusals += refusal["code"] == "overloaded"


def _item(event: NewEvent) -> _Item:
    id = id_of(event)
    try:
        return _Item(id, encoded({**event, "id": id}) + b"\n")
    except (TypeError, ValueError) as error:
        return _Item(id, result=EdgerelayError("invalid", f"is not JSON: {error}", id=id))
