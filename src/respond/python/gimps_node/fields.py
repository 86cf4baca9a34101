"""Formats the fields that a user has added to STATE, for the dashboard.

Unlike repr(), this reads only the first items of a container, and calls no
__repr__ that the user wrote.
"""

import collections
import datetime
import enum
from collections.abc import Iterable
from itertools import islice
from typing import Any

PROVIDED = {
    "name",
    "port",
    "peers",
    "biggest_prime",
    "biggest_prime_sender",
    "msg_id",
    "awake",
}
BRACKETS: dict[Any, str] = {
    list: "[]",
    collections.deque: "[]",
    tuple: "()",
    set: "{}",
    frozenset: "{}",
}
MAX_FIELDS = 16
MAX_ITEMS = 8
# The depth limit also ends cycles.
MAX_DEPTH = 3
MAX_STRING_LENGTH = 300
# Converting a Mersenne number to decimal could take minutes.
MAX_BITS = 1000


def added_fields(state: dict[object, object]) -> list[tuple[str, str]]:
    added = (item for item in state.items() if item[0] not in PROVIDED)
    return [
        (describe(name).strip("'"), describe(value))
        for name, value in islice(added, MAX_FIELDS)
    ]


def describe(value: Any, depth: int = MAX_DEPTH) -> str:
    kind = type(value)
    if kind is int and value.bit_length() > MAX_BITS:
        return f"<int with {value.bit_length()} bits>"
    if kind in (str, bytes):
        return repr(value[:MAX_STRING_LENGTH])
    if value is None or kind in (bool, int, float, datetime.timedelta):
        return str(value)
    if isinstance(value, datetime.date):
        return value.isoformat()
    if isinstance(value, enum.Enum):
        return f"{kind.__name__}.{value.name}"
    if depth == 0:
        return "\u2026"
    if isinstance(value, dict):
        pairs = (
            f"{describe(key, depth - 1)}: {describe(item, depth - 1)}"
            for key, item in dict.items(value)
        )
        return enclose("{}", pairs, dict.__len__(value))
    for base, brackets in BRACKETS.items():
        if isinstance(value, base):
            items = (describe(item, depth - 1) for item in base.__iter__(value))
            return enclose(brackets, items, base.__len__(value))
    if attributes := getattr(value, "__dict__", None):
        return f"{kind.__name__} {describe(attributes, depth)}"
    return f"<{kind.__name__}>"


def enclose(brackets: str, items: Iterable[str], count: int) -> str:
    text = ", ".join(islice(items, MAX_ITEMS))
    if count > MAX_ITEMS:
        text = f"{count} items: {text}, \u2026"
    return brackets[0] + text + brackets[1]
