"""The stream of events and attempts."""

from collections.abc import Callable, Iterator
from dataclasses import dataclass, replace
from typing import Any

from ._errors import EdgerelayError
from ._http import Request, Response
from ._json import ParseFloat, parsed
from ._retry import Tries
from ._types import Attempt, Event

LONGEST_SILENCE = 60
"""A connection is broken if nothing arrives for this many seconds. The node sends heartbeats more often."""


@dataclass
class StreamMessage:
    """An accepted event, without its deliveries, or an attempt."""

    cursor: str
    """The position after this message. `stream(after=cursor)` continues there."""
    event: Event | None = None
    attempt: Attempt | None = None


def is_stream(response: Response) -> bool:
    """Reports whether the head of a response begins a stream."""
    return response.status == 200 and "event-stream" in response.headers.get("Content-Type", "event-stream")


class Stream:
    """The state of a stream across its connections, without I/O."""

    def __init__(self, request: Request, cursor: str, tries: Callable[[], Tries], parse_float: ParseFloat) -> None:
        self._request, self._cursor, self._new_tries, self._parse_float = request, cursor, tries, parse_float
        self._tries = tries()
        self._connected = False
        """Whether any connection has brought a message. From then on, the stream does not give up."""

    def connect(self) -> Request:
        """Returns the request of a new connection, which continues after the last whole message."""
        self._rest, self._heard, self._delay = bytearray(), False, 0.0
        self._fields: dict[bytes, bytes] = {}
        headers = {**self._request.headers, **({"Last-Event-ID": self._cursor} if self._cursor else {})}
        return replace(self._request, server=self._tries.server, headers=headers)

    def read(self, part: bytes) -> Iterator[StreamMessage]:
        """Parses the next bytes of server-sent events, and yields the messages that they complete."""
        self._rest += part
        if b"\n" not in part:
            return
        *lines, self._rest = self._rest.split(b"\n")
        for line in lines:
            name, colon, value = bytes(line).rstrip(b"\r").partition(b":")
            if name or colon:
                value, before = value.removeprefix(b" "), self._fields.get(name)
                self._fields[name] = before + b"\n" + value if name == b"data" and before else value
            elif self._fields.keys() & {b"", b"retry", b"id", b"event"}:  # other text is not from a node
                fields, self._fields = self._fields, {}
                yield from self._message(fields)

    def lost(self, error: EdgerelayError | None) -> float:
        """Returns the seconds to wait before the next connection, or raises the error if there is none."""
        if self._heard:
            server, self._tries = self._tries.server, self._new_tries()
            self._tries.server = server
        pause = self._tries.failed(error or EdgerelayError("unreachable", "the stream has ended"), self._connected)
        if pause:
            return max(pause, self._delay)
        return 0.05 if self._heard else 0  # servers that end each stream at once must not cause a busy loop

    def _message(self, fields: dict[bytes, bytes]) -> Iterator[StreamMessage]:
        kind, content = fields.get(b"event"), dict[str, Any]()
        if kind in (b"event", b"attempt"):
            data = content[kind.decode()] = parsed(fields.get(b"data", b""), self._parse_float)
            if not isinstance(data, dict):
                raise EdgerelayError("unreachable", "the stream has a damaged message")
        if not self._heard:
            self._tries.answered()
        self._connected = self._heard = True
        if fields.get(b"retry", b"").isdigit():
            self._delay = min(float(fields[b"retry"]) / 1000, 60)
        if b"id" in fields:
            self._cursor = fields[b"id"].decode(errors="replace")
        if content:
            yield StreamMessage(self._cursor, **content)
