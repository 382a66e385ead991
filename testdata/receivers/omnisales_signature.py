"""The check of X-Webhook-Signature that the receivers for Flask and FastAPI share."""

import hmac
import os
import time
from collections.abc import Callable

KEY = os.environ["WEBHOOK_SECRET"].encode()
TOLERANCE_SECONDS = 5 * 60


def is_authentic(body: str, header: Callable[[str], str | None]) -> bool:
    """Report whether a request is recent and signed. The body is text, because many receivers decode it first."""
    sent_at = header("X-Webhook-Timestamp") or ""
    recent = sent_at.isdecimal() and abs(time.time() - int(sent_at)) <= TOLERANCE_SECONDS

    claimed = header("X-Webhook-Signature") or ""
    computed = hmac.digest(KEY, body.encode(), "sha256").hex()
    return recent and hmac.compare_digest(claimed.encode(), computed.encode())
