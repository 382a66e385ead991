"""Verification of received webhooks."""

import base64
import contextlib
import hmac
import re
import time
from collections.abc import Callable, Iterable, Sequence
from typing import Any, Protocol

from ._json import parsed


class VerificationError(Exception):
    """The request must not be processed. Respond with status 401. The message never contains a secret."""


class _Headers(Protocol):
    def items(self) -> Iterable[tuple[Any, Any]]: ...


def verify_webhook(
    body: bytes | bytearray | memoryview | str,
    headers: _Headers,
    secret: str | Sequence[str],
    *,
    tolerance: float = 300,
    parse_float: Callable[[str], Any] | None = None,
) -> Any:
    """Checks that a request came from edgerelay, and returns its parsed body, or None if the body is not JSON.

    The body of a batch is a list of events. It raises a `VerificationError` unless the header webhook-signature
    matches. It ignores X-Webhook-Signature, which doesn't cover the timestamp and so stays valid in an old request.

    - `body`: the body as it was received.
    - `headers`: a mapping, or the headers of any web framework.
    - `secret`: the webhook's secret (`whsec_…`) or public key (`whpk_…`), or a list of them during a rotation.
      A public key needs the package `cryptography`.
    - `tolerance`: how many seconds the request's timestamp may differ from the current time.
    - `parse_float`: reads numbers with a fraction or an exponent, as in `json.loads`. `Decimal` keeps their digits.
    """
    if not isinstance(body, bytes | bytearray | memoryview | str):
        raise VerificationError(
            f"body must be the raw bytes or text of the request, not {type(body).__name__}: use request.get_data() in "
            "Flask, request.body in Django, or await request.body() in FastAPI"
        )
    raw = _bytes(body)
    secrets = [secret] if isinstance(secret, str) else secret or [""]
    keys = [(text, _key(text)) for text in secrets]
    values: dict[bytes, bytes] = {}
    for name, value in headers.items():
        first = value[0] if isinstance(value, list | tuple) and value else value
        values.setdefault(_bytes(name).lower(), _bytes(first or ""))

    signatures = values.get(b"webhook-signature", b"").split()
    if not signatures:
        raise VerificationError("the request has no header webhook-signature; pass all headers of the request")

    timestamp = _timestamp(values.get(b"webhook-timestamp", b""), tolerance)
    message = b"%b.%d.%b" % (values.get(b"webhook-id", b""), timestamp, raw)
    valid = any(
        _has_v1a(signatures, key, message) if text.startswith("whpk_") else _has_v1(signatures, key, message)
        for text, key in keys
    )
    if not valid:
        raise VerificationError("no signature of the request matches; check the secret, and that the body is unchanged")
    return parsed(raw, parse_float)


def _key(secret: object) -> bytes:
    """Returns the bytes of a secret or public key."""
    if not secret:
        raise VerificationError("secret is missing or empty")
    kind, _, text = secret.encode(errors="replace").partition(b"_") if isinstance(secret, str) else (b"", b"", b"")
    key = _decoded(text)
    if (kind == b"whsec" and 24 <= len(key) <= 64) or (kind == b"whpk" and len(key) == 32):
        return key
    raise VerificationError('secret must be "whsec_" and the base64 of 24 to 64 bytes, or "whpk_" and that of 32 bytes')


def _timestamp(value: bytes, tolerance: float) -> int:
    if re.fullmatch(rb"[+-]?\d{1,19}", value) and abs(int(value) - int(time.time())) <= tolerance:
        return int(value)
    raise VerificationError(f"the request's timestamp is missing, or more than {tolerance} seconds from now")


def _has_v1(signatures: list[bytes], key: bytes, message: bytes) -> bool:
    want = b"v1," + base64.b64encode(hmac.digest(key, message, "sha256"))
    return any(hmac.compare_digest(signature, want) for signature in signatures)


def _has_v1a(signatures: list[bytes], key: bytes, message: bytes) -> bool:
    try:
        from cryptography.exceptions import InvalidSignature
        from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PublicKey
    except ImportError as error:
        raise ImportError("a public key needs the package cryptography: pip install cryptography") from error
    for signature in signatures:
        if signature.startswith(b"v1a,"):
            with contextlib.suppress(InvalidSignature):
                Ed25519PublicKey.from_public_bytes(key).verify(_decoded(signature[4:]), message)
                return True
    return False


def _decoded(text: bytes) -> bytes:
    """Returns the bytes in base64, or none if it is invalid. Line breaks are ignored, as in a secret from a file."""
    try:
        return base64.b64decode(text.translate(None, b"\r\n"), validate=True)
    except ValueError:
        return b""


def _bytes(value: object) -> bytes:
    if isinstance(value, bytes | bytearray | memoryview):
        return bytes(value)
    return str(value).encode(errors="surrogatepass")
