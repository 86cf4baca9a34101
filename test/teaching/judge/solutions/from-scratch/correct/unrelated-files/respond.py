import datetime
import random
import sys
from copy import *

STARTED = datetime.datetime.now()
GREETING = random.choice(["hello", "hi"])


def on_ping(sender, finder, ttl, data):
    send_message_to(sender, {"msg_type": PONG, "ttl": 0, "data": None}, False)


def on_prime(sender, finder, ttl, data):
    update_last_heard_from(finder)
    if data > STATE["biggest_prime"]:
        STATE.update(biggest_prime=data, biggest_prime_sender=finder)
    for peer in copy(STATE["peers"]) if ttl > 0 else []:
        send_message_to(peer, dict(msg_type=PRIME, msg_originator=finder, ttl=ttl - 1, data=data), True)


HANDLERS = {kind: getattr(sys.modules[__name__], f"on_{kind.lower()}", None) for kind in (PING, PONG, PRIME)}


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    update_last_heard_from(msg_forwarder)
    if (msg_originator, msg_id) in RECEIVED_MESSAGES:
        return
    RECEIVED_MESSAGES.add((msg_originator, msg_id))
    if HANDLERS[msg_type] is not None:
        HANDLERS[msg_type](msg_forwarder, msg_originator, ttl, data)
