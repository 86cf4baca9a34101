"""A skeleton of a node. Run it with: python3 node.py PORT PEERS. It accepts connections and splits the input into lines. Comments mark what each level adds."""
import json
import socket
import sys
import threading

PORT = int(sys.argv[1])
PEERS = [int(peer) for peer in (sys.argv[2] if len(sys.argv) > 2 else "").split(",") if peer]

lock = threading.RLock()  # held while a message is processed
counter = 0


def create(msg_type, ttl=0, data=None):
    global counter
    counter += 1
    return {"msg_type": msg_type, "msg_id": counter, "msg_forwarder": PORT, "msg_originator": PORT, "ttl": ttl, "data": data}


class Link:
    def __init__(self, sock):
        self.socket = sock
        # Level 3: which peer is at the other end, and when was it last seen?

    def send(self, message):
        self.socket.sendall(json.dumps(message).encode() + b"\n")

    def serve(self):
        # Level 2: what if this raises an exception? What if the line never ends?
        for line in self.socket.makefile("rb"):
            message = json.loads(line)
            with lock:
                respond(self, message)


def respond(link, message):
    # Level 1: answer a PING.
    # Level 2: first check all six fields.
    # Level 3: record that the forwarder has just been seen.
    # Level 4: ignore duplicates, forward a PRIME, remember the largest.
    # Level 5a: connect to the originator of a PRIME.
    # Level 6: verify the PRIME.
    pass


# Level 3: connect to PEERS. Ping them every 5 s, and evict silent ones every second.
# Level 6: search for the next prime every 10 s, the first time after a random delay of up to 10 s.

server = socket.create_server(("127.0.0.1", PORT))
while True:
    accepted, _ = server.accept()
    threading.Thread(target=Link(accepted).serve, daemon=True).start()
