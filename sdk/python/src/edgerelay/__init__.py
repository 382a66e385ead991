"""The client of edgerelay's HTTP API. Except for `AsyncClient`, it needs only the standard library."""

from . import _types
from ._batch import new_id
from ._client import AsyncClient, Client
from ._errors import BatchError, EdgerelayError
from ._stream import StreamMessage
from ._types import *
from ._verify import VerificationError, verify_webhook

__all__ = [
    "AsyncClient",
    "BatchError",
    "Client",
    "EdgerelayError",
    "StreamMessage",
    "VerificationError",
    "new_id",
    "verify_webhook",
]
__all__ += _types.__all__
