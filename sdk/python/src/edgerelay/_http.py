"""Requests, and the meaning of their responses."""

import email.utils
import json
import re
import time
from collections.abc import Generator, Mapping
from dataclasses import dataclass
from email.message import Message
from typing import Any, TypeGuard, cast
from urllib.parse import urlencode

from ._errors import RAISE_PROXY_LIMIT, EdgerelayError
from ._json import ParseFloat, parsed, text_of
from ._servers import Server


@dataclass
class Request:
    """One try of a call."""

    server: Server
    method: str
    target: str
    headers: Mapping[str, str]
    body: bytes | None
    timeout: float
    event_id: str | None = None
    """Set in the first try to publish one event, which may be collected into a batch."""


@dataclass
class Response:
    """A response. Its headers ignore the case of names."""

    status: int
    headers: Message | Mapping[str, str]
    body: bytes
    framed: bool = True
    """False if only the end of the connection ended the body, which may then be incomplete."""


type Steps[T] = Generator[Request | float, Any, T]
"""A call without I/O, which both clients can run. It yields a number of seconds to wait, or a request to send. For a
request it gets the `Response`, or an `EdgerelayError` if there was no whole one.
"""


def target(path: str, query: Mapping[str, Any]) -> str:
    """Returns a path with its query. Parameters that are None are left out."""
    text = urlencode({name: text_of(name, value) for name, value in query.items() if value is not None})
    return f"{path}?{text}" if text else path


def answer_of(response: Response, shape: type, parse_float: ParseFloat = None) -> dict[str, Any]:
    """Returns the content of a success whose `data` has the given type, or raises the error of any other."""
    answer = parsed(response.body, parse_float) if response.status < 300 else None
    if not isinstance(answer, dict) or "data" not in answer or not isinstance(answer["data"], shape):
        raise response_error(response)
    if shape is list and not all(isinstance(row, dict) for row in cast("list[object]", answer["data"])):
        raise response_error(response)
    return answer


def results_of(response: Response, parse_float: ParseFloat = None) -> dict[str, Any]:
    """Does the same as `answer_of` for a batch. If no event was stored, the results are in an error response."""
    answer = parsed(response.body) if response.status >= 400 else None
    results = answer.get("data") if isinstance(answer, dict) and answer.get("success") is False else None
    if isinstance(results, list) and all(isinstance(row, dict) for row in cast("list[object]", results)):
        return {"data": results}
    return answer_of(response, list, parse_float)


def plugin_of(response: Response) -> bytes:
    """Returns a whole script or module, or raises the error of any other response."""
    is_plugin = re.search("wasm|javascript|octet-stream|^$", response.headers.get("Content-Type", ""))
    if response.status != 200 or not is_plugin or not response.body:
        raise response_error(response)
    size = response.headers.get("Edgerelay-Size")
    if not (size == str(len(response.body)) if size else response.framed):
        message = "the download may be incomplete; check the proxies between the client and edgerelay"
        raise EdgerelayError("unreachable", message)
    return response.body


def response_error(response: Response) -> EdgerelayError:
    """Returns the error of a response that is not the expected one. It may come from a proxy instead of the API."""
    answer, status = parsed(response.body), response.status
    error = answer.get("error") if isinstance(answer, dict) else None
    if 300 <= status < 400 and (location := response.headers.get("Location")):
        location = re.sub(r"[?#].*|(?<=//)[^/?#]*@", "", location)  # these parts may have secrets
        message = f"the server redirects to {location}, and redirects are not followed; use that address as the server"
        error = {"code": f"http_{status}", "message": message}
    elif status == 413 and not is_error(error):
        message = f"the request is too large for a proxy in front of edgerelay; {RAISE_PROXY_LIMIT}"
        error = {"code": "http_413", "message": message}
    elif status < 400 or not is_error(error):
        start = " ".join(response.body[:200].decode(errors="replace").split())
        message = f"HTTP {status} is not an answer of edgerelay's API"
        if '"success"' not in start:  # a damaged answer of the API may contain a secret
            message += f": {json.dumps(start)}"
        error = {"code": f"http_{status}", "message": message}
    result = EdgerelayError(
        error["code"],
        error["message"],
        status=status,
        reason=error.get("reason"),
        field=error.get("field"),
        id=error.get("id"),
        retry_after=_retry_after(response.headers.get("Retry-After", "")),
        request_id=response.headers.get("X-Request-Id"),
    )
    result._foreign = error["code"].startswith("http_") or answer.get("success") is not False
    return result


def is_error(value: object) -> TypeGuard[dict[str, Any]]:
    """Reports whether a value has the form of the API's errors."""
    return isinstance(value, dict) and isinstance(value.get("code"), str) and "message" in value


def _retry_after(header: str) -> float:
    try:
        if header.isdecimal():
            return int(header)
        return max(0, email.utils.parsedate_to_datetime(header).timestamp() - time.time())
    except ValueError:
        return 0
