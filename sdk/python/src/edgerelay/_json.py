"""JSON that keeps values as they are."""

import json
import warnings
from collections.abc import Callable
from datetime import UTC, date, datetime
from decimal import Decimal
from enum import Enum
from typing import Any
from uuid import UUID

type ParseFloat = Callable[[str], Any] | None

_NUMBER = "\ud800"
"""Holds the place of a Decimal, which `json` can't write. It has no form in UTF-8, so no valid text contains it."""


def encoded(body: object) -> bytes:
    """Returns a request's body as JSON. A Decimal becomes a number. A UUID, date or datetime becomes a string.

    For a value that JSON can't carry, it raises a TypeError or ValueError with the value's path.
    """
    if isinstance(body, dict):  # times at the top are the API's own fields, and deeper ones are the user's data
        body = {name: text_of(name, value) if isinstance(value, datetime) else value for name, value in body.items()}

    try:
        return _dumped(body)
    except TypeError, ValueError:
        _check(body, "", ())
        raise


def _check(value: object, path: str, parents: tuple[int, ...]) -> None:
    """Raises an error that names the first part of a value that JSON can't carry."""
    name = path.removeprefix(".") or "the body"
    if id(value) in parents:
        raise ValueError(f"{name} contains itself; remove the reference") from None

    if isinstance(value, dict):
        for key, part in value.items():
            if not isinstance(key, str | int | float | None):
                raise TypeError(f"{name} has a key of the type {type(key).__name__}; convert it with str()") from None
            _check(key, f"a key of {name}", ())
            _check(part, f"{path}.{key}", (*parents, id(value)))
    elif isinstance(value, list | tuple):
        for i, part in enumerate(value):
            _check(part, f"{path}[{i}]", (*parents, id(value)))
    else:
        try:
            _dumped(value)
        except TypeError:
            remedy = "decode it, or send Base64" if isinstance(value, bytes) else "send a dict, list, str or number"
            raise TypeError(f"{name} has the type {type(value).__name__}, which JSON lacks; {remedy}") from None
        except UnicodeError:
            raise ValueError(f"{name} has half a character (a surrogate); check how the text was decoded") from None
        except ValueError:
            raise ValueError(f"{name} is {value}, which JSON lacks; send None or a string") from None


def _dumped(value: object) -> bytes:
    numbers: list[str] = []

    def default(value: object) -> str:
        if isinstance(value, Decimal):
            if not value.is_finite():
                raise ValueError(f"JSON has no number for {value}")
            numbers.append(Decimal.__str__(value))
            return _NUMBER
        if isinstance(value, date):
            if (text := value.isoformat()) == "NaT":  # a missing time of pandas
                raise ValueError("NaT is not a time")
            return text
        if isinstance(value, UUID):
            return str(value)
        raise TypeError(f"{type(value).__name__} is not a type of JSON")

    text = json.dumps(value, default=default, ensure_ascii=False, allow_nan=False, separators=(",", ":"))
    if numbers and text.count(_NUMBER) == len(numbers):  # with more, the value has invalid text, and encode raises
        parts = text.split(f'"{_NUMBER}"')
        text = "".join(part + number for part, number in zip(parts, [*numbers, ""], strict=True))
    return text.encode()


def text_of(name: str, value: object) -> str:
    """Returns the value of one of the API's fields or parameters as text. A time without a time zone is local."""
    if isinstance(value, Enum):
        value = value.value
    if isinstance(value, bool):
        return str(value).lower()
    if not isinstance(value, datetime):
        return str(value)

    utc = value.astimezone(UTC)
    if value.utcoffset() is None and utc.replace(tzinfo=None) != value:
        message = f"edgerelay: {name} has no time zone and is taken as local time; set tzinfo, or call astimezone()"
        warnings.warn(message, RuntimeWarning, stacklevel=1)
    return utc.isoformat()


def parsed(text: bytes, parse_float: ParseFloat = None) -> Any:
    """Returns the value of a JSON text, or None if the text is not JSON."""
    try:
        return json.loads(text, parse_float=parse_float)
    except ValueError, RecursionError:
        return None
