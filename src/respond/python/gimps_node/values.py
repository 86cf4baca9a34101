"""Finds wrong values that the actions of a call do not show, because the real node keeps its own
timestamps and gives a copy the right msg_id. The checker reports them; a real node ignores them."""

import functools
import json
from typing import Any

from . import fields, runtime

# A timestamp may be rounded to whole seconds.
TOLERANCE_SECONDS = 1
MAX_SHOWN_CHARACTERS = 60


def noting_ids(send):
    """Returns a send_message_to that notes the msg_id which the caller has put into a forwarded message."""

    @functools.wraps(send)
    def send_message_to(*args, **kwargs):
        arguments = dict(zip(("peer", "message", "forwarded"), args)) | kwargs
        message, given = arguments.get("message"), runtime.call.given_ids
        # The original's send_message_to writes its own msg_id into the message, which may be sent again.
        if arguments.get("forwarded") and isinstance(message, dict) and not any(message is other for other, _ in given):
            given.append((message, message.get("msg_id")))
        return send(*args, **kwargs)

    return send_message_to


def wrong_values(variables, peers_before, heard, now, message):
    """Returns the WrongValues of python-respond.ts for a call of respond that has just ended."""
    peers = variables["STATE"]["peers"]
    found = [{"kind": "removed", "peer": peer} for peer in peers_before if peer not in peers]
    for peer in heard:
        at = peers[peer]
        # Here all clocks agree. Elsewhere these two only do if evict_stale_peers reads the same one.
        if "evict_stale_peers" not in variables and any(at is each for each in runtime.call.uptimes):
            found.append({"kind": "timestamp", "peer": peer, "value": "the time since the computer started"})
        elif type(at) not in (int, float) or not now - TOLERANCE_SECONDS <= at <= runtime.call.now + TOLERANCE_SECONDS:
            found.append({"kind": "timestamp", "peer": peer, "value": shown(at)})
    for copy, msg_id in runtime.call.given_ids:
        if copy.get("msg_type") == "PRIME" and msg_id not in (None, message["msg_id"]):
            found.append({"kind": "msg_id", "value": shown(msg_id)})
    return found


def own_keys(state: dict[Any, Any], before: dict[Any, Any], message: dict[str, Any]) -> list[dict[str, str]]:
    """Returns a WrongValue for each key that the node does not read, and that the call has set to a PRIME's data or finder."""
    if message["msg_type"] != "PRIME":
        return []

    wanted = (message["data"], message["msg_originator"])
    return [
        {"kind": "key", "value": json.dumps(key[:MAX_SHOWN_CHARACTERS])}
        for key, value in state.items()
        if type(key) is str and key not in fields.PROVIDED and type(value) is int and value in wanted and before.get(key) is not value
    ]


def shown(value):
    return repr(value)[:MAX_SHOWN_CHARACTERS]
