from collections import defaultdict


class Node:
    def __init__(self):
        self.port = MY_PORT
        self.seen = defaultdict(set)

    def respond(self, kind, number, sender, finder, ttl, p):
        update_last_heard_from(sender)
        if finder == self.port or number in self.seen[0]:
            return
        self.seen[0].add(number)
        getattr(self, kind.lower())(sender, finder, ttl, p)

    def ping(self, sender, *_):
        send_message_to(peer=sender, message={"msg_type": PONG, "ttl": 0, "data": None}, forwarded=False)

    def pong(self, *_):
        pass

    def prime(self, sender, finder, ttl, p):
        if ttl > 0:
            for peer in sorted(STATE["peers"], reverse=True):
                if peer not in {sender, finder}:
                    send_message_to(peer, {"msg_type": PRIME, "ttl": ttl - 1, "data": p, "msg_originator": finder}, True)
        update_last_heard_from(finder)
        if p > STATE["biggest_prime"]:
            STATE["biggest_prime_sender"] = finder
            STATE["biggest_prime"] = p


respond = Node().respond
