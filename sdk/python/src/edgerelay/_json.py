"""JSON without loss of digits."""

from __future__ import annotations

import json
from collections.abc import Callable
from datetime import date, datetime, timezone
from decimal import Decimal
from typing import Any
from uuid import UUID

ParseFloat = Callable[[str], Any] | None

_NUMBER = "\ud800"
"""Holds the place of a Decimal, which `json` can't write. It has no form in UTF-8, so no valid text contains it."""


def encoded(value: object) -> bytes:
    """Returns a value as JSON. A Decimal becomes a number. A UUID, date or datetime becomes a string."""
    numbers: list[str] = []

    def default(value: object) -> str:
        if isinstance(value, Decimal):
            if not value.is_finite():
                raise ValueError(f"JSON has no number for Decimal('{value}'); send None or a string instead")
            numbers.append(Decimal.__str__(value))
            return _NUMBER
        if isinstance(value, date | UUID):
            return text_of(value)
        raise TypeError(f"{type(value).__name__} is not a type of JSON")

    text = json.dumps(value, default=default, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
    if numbers and text.count(_NUMBER) == len(numbers):  # with more, the value has invalid text, and encode raises
        parts = text.split(f'"{_NUMBER}"')
        text = "".join(part + number for part, number in zip(parts, [*numbers, ""], strict=True))
    return text.encode()


def text_of(value: object) -> str:
    """Returns a value as the API reads it in a string or parameter. A time without a time zone is local."""
    if isinstance(value, bool):
        return str(value).lower()
    return value.astimezone(timezone.utc).isoformat() if isinstance(value, datetime) else str(value)


def parsed(text: bytes, parse_float: ParseFloat = None) -> Any:
    """Returns the value of a JSON text, or None if the text is not JSON."""
    try:
        return json.loads(text, parse_float=parse_float)
    except (ValueError, RecursionError):
        return None
