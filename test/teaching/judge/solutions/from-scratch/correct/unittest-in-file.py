import unittest
from typing import NamedTuple


class Claim(NamedTuple):
    exponent: int
    finder: int

    def beats(self, other):
        return self.exponent > other.exponent


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    """Handles one message."""
    update_last_heard_from(msg_forwarder)
    if (msg_originator, msg_id) in RECEIVED_MESSAGES:
        return
    RECEIVED_MESSAGES.add((msg_originator, msg_id))
    if msg_type == PING:
        send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0}, False)
    if msg_type != PRIME:
        return
    update_last_heard_from(msg_forwarder)
    update_last_heard_from(msg_originator)
    claim = Claim(int(data), msg_originator)
    if claim.beats(Claim(STATE["biggest_prime"], STATE["biggest_prime_sender"])):
        STATE["biggest_prime"], STATE["biggest_prime_sender"] = claim
    others = list(STATE["peers"])
    others.remove(msg_forwarder)
    while ttl > 0 and others:
        send_message_to(others.pop(), dict(msg_type=PRIME, ttl=ttl - 1, data=data, msg_originator=msg_originator), True)


class ClaimTest(unittest.TestCase):
    def test_larger_wins(self):
        self.assertTrue(Claim(7, 1).beats(Claim(5, 2)))


if __name__ == "__main__":
    unittest.main()
