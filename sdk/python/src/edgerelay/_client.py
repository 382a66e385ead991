"""The client."""

from __future__ import annotations

import sys
from collections.abc import Iterable, Iterator
from typing import TYPE_CHECKING, Any, cast

from ._batch import Batch, new_id
from ._call import encoded
from ._errors import EdgerelayError
from ._routes import NewEvent, Receipt, Routes
from ._stream import StreamMessage, follow

if sys.version_info >= (3, 11):
    from typing import Unpack
elif TYPE_CHECKING:
    from typing_extensions import Unpack


class Client(Routes):
    """The client of edgerelay's HTTP API. It is safe for concurrent use.

    A call that fails temporarily (lost connection, status 429, 502, 503 or 504) is retried, and never takes effect
    twice. A call that fails otherwise raises an `EdgerelayError`.
    """

    def publish(self, **event: Unpack[NewEvent]) -> Receipt:
        """Publishes an event. When the call returns, the event is stored on disk.

        If you store the event's id together with the data that the event is about, you can safely publish it again
        after a crash. An event without an id gets one. If the call fails temporarily, the error has it.
        """
        id = event.get("id") or new_id()
        body = {**event, "id": id}
        try:
            if self._collector:
                answer = self._collector.publish(id, encoded(body))
            else:
                answer = self._answer("POST", "/api/events", body=body, publishes=True)
        except EdgerelayError as error:
            if error.temporary:
                error.id = id
            raise
        receipt = cast("Receipt", answer["data"])
        if "warnings" in answer:
            receipt["warnings"] = answer["warnings"]
        return receipt

    def publish_batch(self, events: Iterable[NewEvent]) -> list[Receipt]:
        """Publishes any number of events in as few requests as possible, one after the other.

        It returns a receipt for each event, in the same order. If some events were not accepted, it raises a
        `BatchError` with all results.

        Events that a busy node refused are sent again. They are then accepted after later events, even if those have
        the same ordering key. If no node responds or the key is rejected, the remaining events are not sent.
        """

        def post(lines: bytes) -> list[Any]:
            answer = self._answer(
                "POST",
                "/api/events/batch",
                file=lines,
                media_type="application/x-ndjson",
                publishes=True,
                timeout=max(self._timeout, 60),
            )
            return cast("list[Any]", answer["data"])

        return Batch(post, self._retries).publish(events)

    def stream(
        self, *, kind: str | None = None, event: str | None = None, webhook_id: str | None = None, after: str = ""
    ) -> Iterator[StreamMessage]:
        """Follows accepted events and attempts as they happen.

        After a lost connection it continues after the last message.

        - `kind`: only messages of this kind, `event` or `attempt`.
        - `event`: only this event type, or all that match a pattern such as `order.*`.
        - `webhook_id`: only events and attempts of this webhook.
        - `after`: the cursor of the last message that was received. By default the stream starts now.
        """
        query = {"kind": kind, "event": event, "webhook_id": webhook_id}
        return follow(self._connections, query, after, self._retries)
