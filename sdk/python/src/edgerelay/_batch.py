"""Batches of events."""

import os
import time
import uuid
from collections.abc import Callable, Iterable
from dataclasses import dataclass
from typing import Any, cast

from ._errors import BatchError, EdgerelayError
from ._http import Steps
from ._json import encoded
from ._retry import RETRIES, Tries
from ._servers import Servers
from ._types import NewEvent, Receipt

MAX_EVENTS = 1000
MAX_BYTES = 1 << 20
"""The limits of one request. A node takes more bytes, but nginx by default does not."""

_LIMIT_GROWTH = 1.03
"""The factor by which each response raises a lowered size limit, because its cause may be a crash."""


def new_id() -> str:
    """Returns a new event id: `evt_` and 32 hex digits.

    The digits are the time in µs and 9 random bytes, because a node stores ids that sort by time with less work.
    """
    return f"evt_{time.time_ns() // 1000:014x}{os.urandom(9).hex()}"


def id_of(event: NewEvent) -> str:
    """Returns an event's id as it is sent, or a new one."""
    id = event.get("id")
    if id is None or id == "":
        return new_id()
    return str(id) if isinstance(id, uuid.UUID) else id


@dataclass
class _Item:
    """An event as a line of NDJSON."""

    id: str
    line: bytes = b""
    ordering_key: str = ""
    result: Receipt | EdgerelayError | None = None
    refusals: int = 0
    """How often a node was too busy for the event."""


class Batch:
    """Publishes events in requests of up to 1 MiB, one after the other."""

    def __init__(
        self, post: Callable[[int, bytes, Tries], Steps[dict[str, Any]]], servers: Servers, retries: int | None
    ) -> None:
        self._post, self._servers, self._retries = post, servers, retries
        self._results: list[Receipt | EdgerelayError] = []
        self._limit = MAX_BYTES
        """The bytes of a request with several events. It is lowered if a proxy takes less."""
        self._stop: EdgerelayError | None = None
        """An error that later requests would get, too."""
        self._held: dict[str, EdgerelayError] = {}
        """The ordering keys of valid events that were given up, each with the first such error."""

    def publish(self, events: Iterable[NewEvent]) -> Steps[list[Receipt]]:
        items: list[_Item] = []
        size = 0
        for event in events:
            item = _item(event)
            if len(items) == MAX_EVENTS or size + len(item.line) > self._limit:
                yield from self._flush(items)
                items, size = [], 0
            items.append(item)
            size += len(item.line)
        yield from self._flush(items)
        if any(isinstance(result, EdgerelayError) for result in self._results):
            raise BatchError(self._results)
        return cast("list[Receipt]", self._results)

    def _flush(self, items: list[_Item]) -> Steps[None]:
        yield from self._settle([item for item in items if not item.result], self._new_tries())
        self._results += [item.result for item in items if item.result is not None]

    def _new_tries(self) -> Tries:
        return Tries(self._servers, self._retries, True)

    def _settle(self, left: list[_Item], tries: Tries) -> Steps[None]:
        """Sends the items until each one is accepted or permanently rejected, or the retries are used up."""
        while left := self._fail_held(left):
            if self._stop:
                self._fail(left, self._stop)
                return
            if len(left) > 1 and _size(left) > self._limit:
                yield from self._settle_halves(left, tries)
                return

            try:
                yield from self._send(left, tries)
            except EdgerelayError as error:
                try:
                    yield from self._recover(left, error, tries)
                except EdgerelayError as last:
                    self._fail(left, last)
                    return
                continue

            self._limit = min(int(self._limit * _LIMIT_GROWTH), MAX_BYTES)
            left = [it for i, it in enumerate(left) if _may_pass_later(it) or (i > 0 and _needs_smaller_batch(it))]
            if self._retries is None:
                self._hold(item for item in left if item.refusals > RETRIES)
                left = self._fail_held([item for item in left if item.refusals <= RETRIES])
            if first := next(filter(_may_pass_later, left), None):
                try:
                    yield tries.failed(cast("EdgerelayError", first.result))
                except EdgerelayError:
                    self._hold(left)
                    return

    def _settle_halves(self, items: list[_Item], tries: Tries) -> Steps[None]:
        half = len(items) // 2
        uncertain = tries.uncertain
        yield from self._settle(items[:half], tries)

        second = self._new_tries()
        second.uncertain = uncertain
        yield from self._settle(items[half:], second)

    def _recover(self, items: list[_Item], error: EdgerelayError, tries: Tries) -> Steps[None]:
        """Prepares the next try after a failed request, or raises the error if there is none."""
        if len(items) > 1 and error._may_be_too_large(_size(items)):
            self._limit = _size(items) // 2
            if not error.temporary:
                return
        if pause := tries.failed(error):
            yield pause

    def _fail(self, items: list[_Item], error: EdgerelayError) -> None:
        if error.temporary or error.status in (401, 403) or 300 <= error.status < 400:
            self._stop = error
        for item in items:
            item.result = error._with_id(item.id)

        event_at_fault = len(items) == 1 and error.status < 500
        if not event_at_fault:
            self._hold(items)

    def _hold(self, items: Iterable[_Item]) -> None:
        """Keeps later events from overtaking items that are given up."""
        for item in items:
            if item.ordering_key:
                self._held.setdefault(item.ordering_key, cast("EdgerelayError", item.result))

    def _fail_held(self, items: list[_Item]) -> list[_Item]:
        """Fails the items whose ordering key is held, and returns the others."""
        if self._stop:
            return items
        for item in items:
            cause = self._held.get(item.ordering_key)
            if cause and not _may_pass_later(item):  # its own error may say that it was stored
                message = f"an earlier event with this ordering key was not accepted: {cause.message}"
                item.result = EdgerelayError(
                    cause.code, message, status=cause.status, reason=cause.reason, field=cause.field, id=item.id
                )
        return [item for item in items if item.ordering_key not in self._held]

    def _send(self, items: list[_Item], tries: Tries) -> Steps[None]:
        """Sends one request, and sets the results of its items."""
        reply = yield from self._post(len(items), b"".join(item.line for item in items), tries)
        for item, answer in zip(items, reply["data"], strict=True):
            item.result = answer
            if refusal := answer.get("error"):
                id = answer.get("id", item.id)
                item.result = EdgerelayError(
                    refusal["code"], refusal["message"], reason=refusal.get("reason"), field=refusal.get("field"), id=id
                )
                item.refusals += refusal["code"] == "overloaded"


def _may_pass_later(item: _Item) -> bool:
    return isinstance(item.result, EdgerelayError) and item.result.temporary


def _needs_smaller_batch(item: _Item) -> bool:
    return isinstance(item.result, EdgerelayError) and item.result.reason == "batch_too_costly"


def _size(items: list[_Item]) -> int:
    return sum(len(item.line) for item in items)


def _item(event: NewEvent) -> _Item:
    id = id_of(event)
    try:
        return _Item(id, encoded({**event, "id": id}) + b"\n", str(event.get("ordering_key") or ""))
    except (TypeError, ValueError) as error:
        return _Item(id, result=EdgerelayError("invalid", f"is not JSON: {error}", id=id))
