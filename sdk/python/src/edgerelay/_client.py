"""The clients."""

import ssl
from collections.abc import AsyncGenerator, Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, Self, Unpack

lazy import httpx

from ._collect import Collector
from ._connection import Connections
from ._routes import AsyncRoutes, Routes
from ._stream import StreamMessage
from ._types import NewEvent, Receipt, Warning


class Client(Routes):
    """The client of edgerelay's HTTP API. It is safe for concurrent use.

    A call that fails temporarily (lost connection, broken answer, status 429, 502, 503 or 504) is retried, and never
    takes effect twice. A call that fails otherwise raises an `EdgerelayError`.
    """

    def __init__(
        self,
        server: str | Sequence[str] = "http://127.0.0.1:8080",
        key: str | None = None,
        *,
        tenant: str | None = None,
        timeout: float = 30,
        retries: int | None = None,
        collect: bool = False,
        on_warning: Callable[[Warning], None] | None = None,
        parse_float: Callable[[str], Any] | None = None,
        ssl_context: ssl.SSLContext | None = None,
    ) -> None:
        """Returns a client. It sends no request.

        - `server`: the URL of any node, or several URLs in a list or separated by commas. If one fails, the next
          is used.
        - `key`: an API key. It may be left out if the node accepts local requests without a key.
        - `tenant`: selects a tenant for an admin key. Other keys belong to one tenant.
        - `timeout`: limits each try of a call, in seconds.
        - `retries`: how often a failed call is retried. By default four times, and in an outage for 30 seconds.
        - `collect`: sends concurrent calls of `publish` together in batch requests, which is faster if many threads
          publish. Each call still gets its own result. A batch has no headers that a tracing library adds for a call.
        - `on_warning`: gets the API's warnings: about settings that are allowed but probably wrong, and about data that
          may be missing because nodes are down. Warnings about a published event are in its receipt instead.
        - `parse_float`: reads numbers with a fraction or an exponent, as in `json.loads`. `Decimal` keeps their digits.
        - `ssl_context`: for a private certificate authority or a client certificate.
        """
        super().__init__(server, key, tenant, timeout, retries, on_warning, parse_float, ssl_context)
        self._connections = Connections(self._servers)
        self._send = Collector(self._connections, retries).send if collect else self._connections.send

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_: object) -> None:
        self.close()

    def close(self) -> None:
        """Closes idle connections. The client can still be used."""
        self._connections.close()

    def request(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, Any] | None = None,
        body: object = None,
        timeout: float | None = None,
    ) -> dict[str, Any]:
        """Calls a route that has no method of its own, and returns the whole response.

        The response's `data` is the result. Lists also have `next_cursor`. There may be `warnings`.
        """
        return self._run(self._answer(method, path, object, query=query, body=body, timeout=timeout))

    def publish(self, **event: Unpack[NewEvent]) -> Receipt:
        """Publishes an event. When the call returns, the event is stored on disk.

        If you store the event's id together with the data that the event is about, you can safely publish it again
        after a crash. An event without an id gets one. If the call fails temporarily, the error has it.
        """
        return self._run(self._publish(event))

    def publish_batch(self, events: Iterable[NewEvent]) -> list[Receipt]:
        """Publishes any number of events in requests of up to 1 MiB, one after the other.

        It returns a receipt for each event, in the same order. If some events were not accepted, it raises a
        `BatchError` with all results.

        Events that a busy node refused are sent again. The events of an ordering key keep their order: if the retries
        for one are used up, the later ones fail too. If no node responds or the API key is rejected, the remaining
        events are not sent.
        """
        return self._run(self._publish_batch(events))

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
        return self._follow(self._stream(after, kind=kind, event=event, webhook_id=webhook_id))


class AsyncClient(AsyncRoutes):
    """`Client` for asyncio, with the same methods. It needs httpx: `pip install "edgerelay[async]"`.

    Cancelling a task ends its call at once. The call may still take effect, so give events an id of your own.
    """

    def __init__(
        self,
        server: str | Sequence[str] = "http://127.0.0.1:8080",
        key: str | None = None,
        *,
        tenant: str | None = None,
        timeout: float = 30,
        retries: int | None = None,
        on_warning: Callable[[Warning], None] | None = None,
        parse_float: Callable[[str], Any] | None = None,
        ssl_context: ssl.SSLContext | None = None,
        http_client: httpx.AsyncClient | None = None,
    ) -> None:
        """Returns a client. It sends no request. `Client` describes the options.

        - `http_client`: sends the requests, with its own proxy and certificates. `aclose` leaves it open.
        """
        from ._async_connection import AsyncConnections

        if http_client and ssl_context:
            raise ValueError("ssl_context has no effect with http_client; pass it to httpx.AsyncClient as verify")
        super().__init__(server, key, tenant, timeout, retries, on_warning, parse_float, ssl_context)
        self._connections = AsyncConnections(self._servers, http_client)

    async def __aenter__(self) -> Self:
        return self

    async def __aexit__(self, *_: object) -> None:
        await self.aclose()

    async def aclose(self) -> None:
        """Closes the connections of the running event loop. The client can still be used."""
        await self._connections.close()

    async def request(
        self,
        method: str,
        path: str,
        *,
        query: Mapping[str, Any] | None = None,
        body: object = None,
        timeout: float | None = None,
    ) -> dict[str, Any]:
        """Calls a route that has no method of its own. See `Client.request`."""
        return await self._run(self._answer(method, path, object, query=query, body=body, timeout=timeout))

    async def publish(self, **event: Unpack[NewEvent]) -> Receipt:
        """Publishes an event. See `Client.publish`."""
        return await self._run(self._publish(event))

    async def publish_batch(self, events: Iterable[NewEvent]) -> list[Receipt]:
        """Publishes any number of events in requests of up to 1 MiB. See `Client.publish_batch`."""
        return await self._run(self._publish_batch(events))

    def stream(
        self, *, kind: str | None = None, event: str | None = None, webhook_id: str | None = None, after: str = ""
    ) -> AsyncGenerator[StreamMessage]:
        """Follows accepted events and attempts as they happen. See `Client.stream`."""
        return self._follow(self._stream(after, kind=kind, event=event, webhook_id=webhook_id))
