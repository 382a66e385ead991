"""Retries."""

from __future__ import annotations

import random
import time
from collections.abc import Callable
from typing import TypeVar

from ._errors import EdgerelayError

T = TypeVar("T")

LONGEST_WAIT = 60
"""The longest Retry-After, in seconds, that a call waits for. The caller has to handle longer ones."""

_LONGEST_OUTAGE = 10
"""The longest Retry-After, in seconds, of a node that recovers without help, for example by an election. A node that
asks for more rejects a change until an operator acts. Its message says what to do, so the caller gets it at once.
"""


def repeated(retries: int, publishes: bool, call: Callable[[int], T]) -> T:
    """Repeats a call that fails temporarily, up to `retries` times. The call gets the number of earlier tries.

    A call that publishes events is repeated even if an operator has to act first.
    """
    tries = 0
    while True:
        try:
            return call(tries)
        except EdgerelayError as error:
            patience = _LONGEST_OUTAGE if error.code == "unavailable" and not publishes else LONGEST_WAIT
            if not error.temporary or tries >= retries or error.retry_after > patience:
                raise
            pause(tries, error.retry_after)
        tries += 1


def pause(tries: int, seconds: float = 0) -> None:
    """Waits before the next try, at least for some seconds.

    The delay starts at 100 ms and doubles with each try, up to 5 s. Half of it is random.
    """
    delay = min(0.1 * 2**tries, 5)
    time.sleep(max(delay / 2 + random.random() * delay / 2, seconds))
