"""Calls of the API."""

from __future__ import annotations

import json
import re
import ssl
import uuid
from collections.abc import Callable, Iterator, Mapping
from datetime import datetime
from typing import TYPE_CHECKING, Any, TypeVar
from urllib.parse import quote

from ._collect import Collector
from ._connection import Connections, Request, Response, timestamp
from ._errors import answer_of, response_error
from ._retry import repeated

if TYPE_CHECKING:
    from typing_extensions import Self

    from ._routes import Warning

T = TypeVar("T")

_PAGE_SIZE = 100  # the API allows 200, but attempts contain whole bodies


class Caller:
    """Makes calls, and repeats them if that is safe and may help."""

    def __init__(
        self,
        server: str = "http://127.0.0.1:8080",
        key: str | None = None,
        *,
        store: str | None = None,
        timeout: float = 30,
        retries: int = 4,
        collect: bool = False,
        on_warning: Callable[[Warning], None] | None = None,
        ssl_context: ssl.SSLContext | None = None,
    ) -> None:
        """Returns a client. It sends no request.

        - `server`: the URL of any node.
        - `key`: an API key. It may be left out if the node accepts local requests without a key.
        - `store`: selects a store for an admin key. Other keys belong to one store.
        - `timeout`: limits each try of a call, in seconds.
        - `retries`: how often a failed call is retried.
        - `collect`: sends concurrent calls of `publish` together in batch requests, which is faster if many threads
          publish. Each call still gets its own result. A batch has no headers that a tracing library adds for a call.
        - `on_warning`: gets the API's warnings: about settings that are allowed but probably wrong, and about data that
          may be missing because nodes are down. Warnings about a published event are in its receipt instead.
        - `ssl_context`: for a private certificate authority or a client certificate.
        """
        headers = {"Authorization": f"Bearer {key}"} if key else {}
        if store:
            headers["Edgerelay-Store"] = store
        self._connections = Connections(server, headers, ssl_context)
        self._timeout, self._retries, self._on_warning = timeout, retries, on_warning
        self._collector = Collector(self._connections, retries, timeout) if collect else None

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
        return self._answer(method, path, query=query, body=body, timeout=timeout)

    def _answer(self, method: str, path: str, **parts: Any) -> dict[str, Any]:
        return self._call(method, path, lambda response, _: answer_of(response), **parts)

    def _call(
        self,
        method: str,
        path: str,
        read: Callable[[Response, int], T],
        *,
        query: Mapping[str, Any] | None = None,
        body: object = None,
        file: bytes | str | None = None,
        media_type: str | None = None,
        publishes: bool = False,
        timeout: float | None = None,
    ) -> T:
        """Sends a request until it succeeds. `read` gets the response and the number of tries before.

        A request that publishes events needs no Idempotency-Key, because their ids make it safe to send it again.
        """
        headers = {}
        if method == "POST" and not publishes:
            headers["Idempotency-Key"] = str(uuid.uuid4())
        if file is not None:
            headers["Content-Type"] = media_type or ("text/javascript" if isinstance(file, str) else "application/wasm")
        elif body is not None:
            file, headers["Content-Type"] = encoded(body), "application/json"
        request = Request(method, path, query or {}, file.encode() if isinstance(file, str) else file, headers)

        def once(tries: int) -> T:
            return read(self._connections.send(request, timeout or self._timeout), tries)

        return repeated(self._retries, publishes, once)

    def _one(self, method: str, path: str, **parts: Any) -> Any:
        answer = self._answer(method, path, **parts)
        self._warn(answer)
        return answer["data"]

    def _delete(self, path: str, **parts: Any) -> None:
        def read(response: Response, tries: int) -> dict[str, Any]:
            if response.status == 404 and tries > 0:
                return {}  # deleted by a try whose response was lost
            return answer_of(response)

        self._warn(self._call("DELETE", path, read, **parts))

    def _bytes(self, path: str) -> bytes:
        def read(response: Response, _: int) -> bytes:
            if response.status != 200:
                raise response_error(response)
            return response.body

        return self._call("GET", path, read)

    def _list(self, path: str, *, query: Mapping[str, Any]) -> Iterator[Any]:
        """Yields the results of a list, and loads one page after the other."""
        left, cursor = query.get("limit") or float("inf"), None
        while True:
            page = self.request("GET", path, query={**query, "limit": min(_PAGE_SIZE, left), "cursor": cursor})
            self._warn(page)
            yield from page["data"]
            left -= len(page["data"])
            cursor = page.get("next_cursor")
            if not cursor or left <= 0:
                return

    def _warn(self, answer: Mapping[str, Any]) -> None:
        for warning in answer.get("warnings", []):
            if self._on_warning:
                self._on_warning(warning)


def encoded(value: object) -> bytes:
    """Returns a value as JSON. Times may be of type datetime."""
    return json.dumps(value, default=_encodable, ensure_ascii=False, allow_nan=False, separators=(",", ":")).encode()


def _encodable(value: object) -> str:
    if isinstance(value, datetime):
        return timestamp(value)
    raise TypeError(f"{type(value).__name__} is not a type of JSON")


def path(template: str, *ids: str) -> str:
    """Fills a path with ids."""
    for id in ids:
        if id in ("", ".", ".."):
            raise ValueError('id must not be empty, "." or ".."')
    rest = iter(ids)
    return re.sub(r"{\w+}", lambda _: quote(next(rest), safe=""), template)
