class History:
    def __init__(self):
        self.by_node = {}

    def is_new(self, originator, number):
        numbers = self.by_node.setdefault(originator, [])
        numbers.append(number)
        return numbers.count(number) == 1


is_new = History().is_new


def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):
    update_last_heard_from(msg_forwarder)
    if not is_new(msg_originator, msg_id):
        return
    if msg_type == PING:
        send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False)
    elif msg_type == PRIME:
        update_last_heard_from(msg_originator)
        if data > STATE["biggest_prime"]:
            STATE["biggest_prime"] = data
            STATE["biggest_prime_sender"] = msg_originator
        if ttl > 0:
            for peer in STATE["peers"]:
                send_message_to(peer, dict(msg_type=PRIME, msg_originator=msg_originator, ttl=ttl - 1, data=data), True)


respond("PRIME", 7, 5002, 5005, 2, 13)
assert STATE["biggest_prime"] == 13
for number in range(10):
    respond("PING", number, 5002, 5002, 0, None)
print(STATE)
