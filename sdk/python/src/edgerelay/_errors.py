"""The errors of calls."""

from collections.abc import Sequence

from ._types import Receipt

_TEMPORARY_CODES = {"overloaded", "unavailable", "meta_unavailable", "outcome_unknown"}

_SMALL_BODY = 16 << 10
"""A size of request that is too small to be the reason for a lost connection."""

RAISE_PROXY_LIMIT = "raise the proxy's size limit (client_max_body_size in nginx)"


class EdgerelayError(Exception):
    """The API's error response or, if `status` is 0, the reason why there was no response."""

    def __init__(
        self,
        code: str,
        message: str,
        *,
        status: int = 0,
        reason: str | None = None,
        field: str | None = None,
        id: str | None = None,
        retry_after: float = 0,
        request_id: str | None = None,
    ) -> None:
        super().__init__(code, message)
        self.code = code
        """Never changes, so programs can rely on it: `invalid`, `unauthorized`, `forbidden`, `not_found`, `conflict`,
        `id_conflict`, `too_large`, `overloaded`, `unavailable`, `outcome_unknown`, `internal` and others. It is
        `unreachable` if there was no whole response.
        """
        self.reason = reason
        """Tells some errors of one code apart, such as `batch_too_costly`. It never changes either."""
        self.message = message
        """What is wrong and how to fix it."""
        self.status = status
        """The HTTP status; 0 if there was no response."""
        self.field = field
        """The request field that caused the error."""
        self.id = id
        """The event's id. It is safe to publish the event again with this id."""
        self.retry_after = retry_after
        """How many seconds the node asks to wait; 0 if it doesn't."""
        self.request_id = request_id
        """Identifies the request. The node's log has it too."""
        self._sent = True
        """False if the request has certainly not left this process."""
        self._foreign = False
        """True if the response may be a proxy's own."""

    def __str__(self) -> str:
        return f"{self.code}: {self.message}"

    @property
    def temporary(self) -> bool:
        """Whether the same call may succeed later."""
        if self.status == 0:
            return self.code == "unreachable" or self.code in _TEMPORARY_CODES
        if self.status == 409:
            return self.retry_after > 0  # the previous try is still in progress
        if self.status < 300 or self.code.startswith("http_5"):
            return True  # the answer was not the API's, so the outcome is unknown
        return self.status in (429, 502, 503, 504)

    def _may_be_too_large(self, size: int) -> bool:
        """Reports whether a request may have failed because of the size of its body.

        If a proxy closes the connection while the body is being sent, its status 413 can get lost.
        """
        return self.status == 413 or (self.code == "unreachable" and self._sent and size > _SMALL_BODY)

    def _with_id(self, id: str) -> EdgerelayError:
        error = EdgerelayError(
            self.code,
            self.message,
            status=self.status,
            reason=self.reason,
            field=self.field,
            id=id,
            retry_after=self.retry_after,
            request_id=self.request_id,
        )
        error.__cause__ = self.__cause__
        return error


class BatchError(Exception):
    """Some events of a batch were not accepted."""

    def __init__(self, results: Sequence[Receipt | EdgerelayError]) -> None:
        super().__init__(results)
        self.results = results
        """The result of each event, in the order of the batch: a receipt, or the reason why it was not accepted."""

    def __str__(self) -> str:
        errors = [r for r in self.results if isinstance(r, EdgerelayError)]
        return f"{len(errors)} of {len(self.results)} events were not accepted, the first: {errors[0]}"


def unreachable(cause: BaseException, sent: bool = True) -> EdgerelayError:
    """Returns the error of a try without a whole response."""
    message = str(cause) or ("timed out" if isinstance(cause, TimeoutError) else type(cause).__name__)
    error = EdgerelayError("unreachable", message)
    error.__cause__, error._sent = cause, sent
    return error
