import logging
import sys

logging.basicConfig(level=logging.DEBUG, format="%(asctime)s %(levelname)s %(message)s")
log = logging.getLogger(__name__)
count = 0


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    global count
    count += 1
    log.debug("message %d: %s from %s", count, msg_type, msg_forwarder)
    update_last_heard_from(msg_forwarder)
    if (msg_originator, msg_id) in RECEIVED_MESSAGES:
        log.warning("duplicate")
    else:
        if msg_type == "PING":
            send_message_to(msg_forwarder, {"msg_type": "PONG", "ttl": 0, "data": None}, False)
        else:
            if msg_type == "PRIME":
                print("peers →", STATE["peers"], file=sys.stderr, flush=True)
                update_last_heard_from(msg_originator)
                if STATE["biggest_prime"] < data:
                    STATE["biggest_prime"] = data
                    STATE["biggest_prime_sender"] = msg_originator
                if ttl != 0:
                    for peer, when in STATE["peers"].items():
                        if peer != msg_forwarder:
                            send_message_to(peer, {"msg_type": "PRIME", "ttl": ttl - 1, "data": data, "msg_originator": msg_originator}, True)
        RECEIVED_MESSAGES.add((msg_originator, msg_id))
