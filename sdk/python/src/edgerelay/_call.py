"""Calls of the API as steps without I/O."""

import re
import ssl
import uuid
from collections.abc import Callable, Iterable, Iterator, Mapping, Sequence
from typing import Any, cast
from urllib.parse import quote

from ._batch import Batch, id_of
from ._errors import RAISE_PROXY_LIMIT, EdgerelayError
from ._http import Request, Response, Steps, answer_of, is_error, plugin_of, response_error, results_of, target
from ._json import ParseFloat, encoded
from ._retry import Tries
from ._servers import Servers
from ._stream import Stream
from ._types import NewEvent, Receipt, Warning

_PAGE_SIZE = 100  # the API allows 200, but attempts contain whole bodies


class Caller:
    """Decides what a call sends, what the responses mean, and whether it is repeated. `_run.py` does the I/O."""

    def __init__(
        self,
        server: str | Sequence[str],
        key: str | None,
        tenant: str | None,
        timeout: float,
        retries: int | None,
        on_warning: Callable[[Warning], None] | None,
        parse_float: ParseFloat,
        ssl_context: ssl.SSLContext | None,
    ) -> None:
        if not re.fullmatch(r"[\t -~]*", (key or "") + (tenant or "")):
            raise ValueError("the key and the tenant must be one line of ASCII each")
        # Without a version, a node answers 202 even to a batch of which it stored nothing.
        self._headers = {"User-Agent": "edgerelay-client-python/2", "Accept-Encoding": "identity"}
        if key:
            self._headers["Authorization"] = f"Bearer {key}".strip()
        if tenant:
            self._headers["Edgerelay-Tenant"] = tenant.strip()
        self._servers = Servers(server, ssl_context)
        self._timeout, self._retries, self._on_warning, self._parse_float = timeout, retries, on_warning, parse_float

    def _call[T](
        self,
        method: str,
        path: str,
        read: Callable[[Response, Tries], T],
        *,
        query: Mapping[str, Any] | None = None,
        body: object = None,
        file: bytes | str | None = None,
        media_type: str | None = None,
        publishes: bool = False,
        event_id: str | None = None,
        timeout: float | None = None,
        one_of: Tries | None = None,
    ) -> Steps[T]:
        """Sends a request until `read` accepts the response. With `one_of`, it makes only the current try.

        A request that publishes events needs no Idempotency-Key, because their ids make it safe to send it again.
        """
        headers = dict(self._headers)
        if method == "POST" and not publishes:
            headers["Idempotency-Key"] = str(uuid.uuid4())
        if file is not None:
            headers["Content-Type"] = media_type or ("text/javascript" if isinstance(file, str) else "application/wasm")
        elif body is not None:
            file, headers["Content-Type"] = encoded(body), "application/json"
        path, file = target(path, query) if query else path, file.encode() if isinstance(file, str) else file
        tries = one_of or Tries(self._servers, self._retries, publishes)
        while True:
            try:
                request = Request(tries.server, method, path, headers, file, timeout or self._timeout, event_id)
                result = read((yield request), tries)
            except EdgerelayError as error:
                if error.code == "unreachable" and error._may_be_too_large(len(file or b"")):
                    error.message += f"; if only large requests fail, {RAISE_PROXY_LIMIT}"
                if one_of:
                    raise
                pause, event_id = tries.failed(error), None
            else:
                tries.answered()
                return result
            if pause:
                yield pause

    def _answer(self, method: str, path: str, shape: type, **parts: Any) -> Steps[dict[str, Any]]:
        """Returns the content of a successful response whose `data` has a shape."""

        def read(response: Response, _: Tries) -> dict[str, Any]:
            answer = answer_of(response, shape, self._parse_float)
            data = answer["data"]
            has_id = isinstance(data, dict) and isinstance(data.get("id"), str)
            if not answer.get("success", method == "GET" or shape is list or has_id):
                raise response_error(response)
            return answer

        return self._call(method, path, read, **parts)

    def _one(self, method: str, path: str, shape: type = dict, **parts: Any) -> Steps[Any]:
        answer = yield from self._answer(method, path, shape, **parts)
        self._warn(answer)
        return answer["data"]

    def _delete(self, path: str, **parts: Any) -> Steps[None]:
        def read(response: Response, tries: Tries) -> dict[str, Any]:
            if response.status == 404 and tries.uncertain and not response_error(response)._foreign:
                return {}  # deleted by a try whose response was lost
            answer = answer_of(response, dict)
            if not answer.get("success"):
                raise response_error(response)
            return answer

        self._warn((yield from self._call("DELETE", path, read, **parts)))

    def _plugin(self, path: str) -> Steps[bytes]:
        return self._call("GET", path, lambda response, _: plugin_of(response))

    def _pages(self, path: str, *, query: Mapping[str, Any]) -> Iterator[Steps[list[Any]]]:
        """Yields a call for each page of a list. Each must be run before the next is taken."""
        left, cursor = query.get("limit") or float("inf"), None

        def load() -> Steps[list[Any]]:
            nonlocal left, cursor
            page = yield from self._answer(
                "GET", path, list, query={**query, "limit": min(_PAGE_SIZE, left), "cursor": cursor}
            )
            self._warn(page)
            left, cursor = left - len(page["data"]), page.get("next_cursor")
            return cast("list[Any]", page["data"])

        yield load()
        while cursor and left > 0:
            yield load()

    def _publish(self, event: NewEvent) -> Steps[Receipt]:
        id = id_of(event)
        parts: dict[str, Any] = {"body": {**event, "id": id}, "publishes": True, "event_id": id}
        try:
            answer = yield from self._answer("POST", "/api/events", dict, **parts)
        except EdgerelayError as error:
            if error.temporary or error.status >= 500:
                error.id = id
            raise
        receipt = cast("Receipt", answer["data"])
        if "warnings" in answer:
            receipt["warnings"] = answer["warnings"]
        return receipt

    def _publish_batch(self, events: Iterable[NewEvent]) -> Steps[list[Receipt]]:
        def post(count: int, lines: bytes, tries: Tries) -> Steps[dict[str, Any]]:
            def read(response: Response, _: Tries) -> dict[str, Any]:
                answer = results_of(response, self._parse_float)
                results = answer["data"]
                fits = len(results) == count and all(is_error(r["error"]) for r in results if r.get("error"))
                if not answer.get("success", True) or not fits:
                    raise response_error(response)
                return answer

            parts: dict[str, Any] = {"file": lines, "media_type": "application/x-ndjson", "publishes": True}
            timeout = max(self._timeout, 60)
            return self._call("POST", "/api/events/batch", read, timeout=timeout, one_of=tries, **parts)

        return Batch(post, self._servers, self._retries).publish(events)

    def _stream(self, after: str, **query: str | None) -> Stream:
        headers = {**self._headers, "Accept": "text/event-stream"}
        request = Request(
            self._servers.current, "GET", target("/api/events/stream", query), headers, None, self._timeout
        )
        return Stream(request, after, lambda: Tries(self._servers, self._retries, True), self._parse_float)

    def _warn(self, answer: Mapping[str, Any]) -> None:
        for warning in answer.get("warnings", []):
            if self._on_warning:
                self._on_warning(warning)


def path(template: str, *ids: str) -> str:
    """Fills a path with ids."""
    for id in ids:
        if id in ("", ".", ".."):
            raise ValueError('id must not be empty, "." or ".."')
    rest = (str(id) if isinstance(id, uuid.UUID) else id for id in ids)
    return re.sub(r"{\w+}", lambda _: quote(next(rest), safe=""), template)
