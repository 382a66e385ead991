"""The client of edgerelay's HTTP API. Except for `AsyncClient`, it needs only the standard library."""

from . import _routes
from ._batch import new_id
from ._client import AsyncClient, Client
from ._errors import BatchError, EdgerelayError
from ._routes import *
from ._stream import StreamMessage

__all__ = ["AsyncClient", "BatchError", "Client", "EdgerelayError", "StreamMessage", "new_id"]
__all__ += _routes.__all__
