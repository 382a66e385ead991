"""When and where a failed call is tried again."""

import random
import ssl
import time

from ._errors import EdgerelayError
from ._servers import Server, Servers

RETRIES = 4
_SECONDS = 30
"""By default a call is repeated until both have passed, so that it outlasts a node's restart. A call that an overloaded
node refuses gets only the retries.
"""

_LONGEST_WAIT = 60
"""The longest Retry-After, in seconds, that a call waits for. The caller has to handle longer ones."""

_LONGEST_OUTAGE = 10
"""The longest Retry-After, in seconds, of a node that recovers without help, for example by an election. A node that
asks for more rejects a change until an operator acts. Its message says what to do, so the caller gets it at once.
"""


class Tries:
    """The tries of one call. A call that publishes events is repeated even if an operator has to act first."""

    def __init__(self, servers: Servers, retries: int | None, publishes: bool) -> None:
        self._servers, self._retries, self._publishes = servers, retries, publishes
        self._start, self._pauses, self._refusals = time.monotonic(), 0, 0
        self._errors: dict[Server, tuple[EdgerelayError, float]] = {}
        """The last error of each server, and its time."""
        self.server = servers.current
        """Gets the next try."""
        self.failures = 0
        self.uncertain: EdgerelayError | None = None
        """The error of the last try that may have taken effect."""

    def answered(self) -> None:
        """Makes later calls stay with the server of this try."""
        if self.failures:
            self._servers.current = self.server

    def failed(self, error: EdgerelayError, endless: bool = False) -> float:
        """Returns the seconds to wait before the next try, or raises the error if there is none.

        The delay starts at 100 ms and doubles with each pause, up to 5 s. Half of it is random.
        """
        if not error.temporary:
            never_fitted = error.status == 413 and len(self._servers.all) == 1  # another server may take more
            if self.uncertain and error._foreign and not never_fitted:
                raise self.uncertain  # a proxy's 404 doesn't say what became of that try
            self.answered()
            raise error
        now, overloaded = time.monotonic(), error.status == 429 or (error.status, error.code) == (0, "overloaded")
        self.failures += 1
        self._refusals += overloaded
        if error._sent and error.status != 429:
            self.uncertain = error
        self._errors[self.server] = error, now
        if not overloaded and error.status != 409:
            self._move_on()
        if self.server not in self._errors and (endless or self._retries != 0):
            return 0
        if not endless and self._used_up(now):
            raise error
        last, then = self._errors[self.server]
        patience = _LONGEST_OUTAGE if last.code == "unavailable" and not self._publishes else _LONGEST_WAIT
        if not endless and last.retry_after > patience:
            raise last
        delay: float = min(0.1 * 2 ** min(self._pauses, 6), 5)
        self._pauses += 1
        return max(random.uniform(delay / 2, delay), min(last.retry_after, _LONGEST_WAIT) - (now - then))

    def _move_on(self) -> None:
        servers, failed = self._servers, self.server
        others = servers.after(failed)
        self.server = next((s for s in (servers.current, *others) if s not in self._errors), others[0])
        if servers.current is failed:
            servers.current = self.server

    def _used_up(self, now: float) -> bool:
        if self._retries is not None:
            return self.failures > self._retries
        hopeless = self._refusals > RETRIES or all(_is_untrusted(error) for error, _ in self._errors.values())
        return self.failures > RETRIES and (hopeless or now - self._start >= _SECONDS)


def _is_untrusted(error: BaseException | None) -> bool:
    """Reports whether an error was caused by a certificate that can't be verified."""
    while error and not isinstance(error, ssl.SSLCertVerificationError):
        error = error.__cause__ or error.__context__
    return error is not None
