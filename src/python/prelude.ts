// The Python code that runs around a user's respond function (see python-respond.ts). It provides the globals of the original exercise's node.py
// (https://github.com/Haseeb-Qureshi/p2p_assignment), such as STATE and send_message_to, which solutions of that exercise rely on.
// Such a function works by side effects. For each message, _handle() copies the real node's state into those globals, calls the function, and returns
// what it changed and sent as JSON. One interpreter may serve many simulated nodes, so each node has its own globals.

export const PRELUDE = `
import json
import sys
import time as _time

class _Clock:
    """Replaces the time module. time() is strictly increasing, so we can always detect that the function has updated a peer's timestamp."""
    now = 0

    def time(self):
        _Clock.now = max(_time.time(), _Clock.now + 0.001)
        return _Clock.now

    def sleep(self, seconds):
        raise Exception("respond may not sleep: the node would receive nothing meanwhile")

    def __getattr__(self, name):
        return getattr(_time, name)

_clock = sys.modules["time"] = _Clock()

# RECEIVED_MESSAGES is cleared at this size to bound its memory. That loses nothing: handle() re-adds the current message if it is a duplicate.
_MAX_SEEN_MESSAGES = 20000

def _merge_dicts(*parts):
    merged = {}
    for part in parts:
        merged.update(part)
    return merged

class _Node:
    def __init__(self, port, code):
        self.state = state = {
            "name": str(port), "port": port, "peers": {}, "biggest_prime": 2, "biggest_prime_sender": port, "msg_id": 0, "awake": True,
        }
        self.seen = set()
        self.sent = sent = []

        def update_last_heard_from(peer):
            state["peers"][peer] = _clock.time()

        def send_message_to(peer, message, forwarded):
            if type(peer) is not int:
                raise TypeError("peer must be a port number, not " + repr(peer))
            if "ttl" not in message:
                raise Exception("the message has no ttl")
            if message.get("msg_type") not in ("PING", "PONG", "PRIME"):
                raise Exception("the message has no valid msg_type")
            if forwarded and "msg_originator" not in message:
                raise Exception("a forwarded message needs its msg_originator")
            fields = [message["msg_type"], message["ttl"], message.get("data"), message["msg_originator"] if forwarded else None]
            # Consecutive sends of the same message are merged into one entry with several recipients.
            if sent and sent[-1][1] == fields:
                sent[-1][0].append(peer)
            else:
                sent.append([[peer], fields])

        provided = {
            "PING": "PING", "PONG": "PONG", "PRIME": "PRIME", "MESSAGE_TYPES": {"PING", "PONG", "PRIME"}, "MY_PORT": port, "MY_NAME": str(port),
            "STATE": state, "RECEIVED_MESSAGES": self.seen, "LOGS": [], "time": _clock, "json": json,
            "update_last_heard_from": update_last_heard_from, "send_message_to": send_message_to,
            "log_message": lambda message, received=False: None, "log_error": lambda error: None,
            # syntax.ts rewrites literals with unpacking, such as [*a, b], to calls of these four functions.
            "_list": lambda *items: list(items), "_tuple": lambda *items: items, "_set": lambda *items: set(items), "_dict": _merge_dicts,
        }
        namespace = dict(provided, __name__="respond")
        exec(code, namespace)
        # The user's file may have redefined some of these names, as the original node.py does, so they are restored.
        namespace.update(provided)
        self.respond = namespace.get("respond")
        if not callable(self.respond):
            raise Exception('there is no function: write "def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):"')

    def handle(self, peers, biggest_prime, sender, next_msg_id, has_seen, message):
        state, seen, sent = self.state, self.seen, self.sent
        last_seen = state["peers"]
        for peer in list(last_seen):
            if peer not in peers:
                last_seen.pop(peer)
        for peer in peers:
            if peer not in last_seen:
                last_seen[peer] = _clock.time()
        state["biggest_prime"], state["biggest_prime_sender"], state["msg_id"] = biggest_prime, sender, next_msg_id
        sent.clear()
        if len(seen) > _MAX_SEEN_MESSAGES:
            seen.clear()
        # The real node decides what is a duplicate, since only it knows when a peer has restarted and reuses its msg_ids.
        # Solutions identify a message by either order of this pair, so both are updated.
        _, msg_id, _, originator, _, _ = message
        for key in ((msg_id, originator), (originator, msg_id)):
            if has_seen:
                seen.add(key)
            else:
                seen.discard(key)
        last_seen_before, seen_count = last_seen.copy(), len(seen)
        self.respond(*message)
        alive = [peer for peer in last_seen if last_seen[peer] != last_seen_before.get(peer)]
        largest = [state["biggest_prime"], state["biggest_prime_sender"]]
        return [alive, len(seen) > seen_count, None if largest == [biggest_prime, sender] else largest, sent]

_nodes = {}
_code = None

def _load(source, file):
    global _code
    code = compile(source, file, "exec")
    # Runs the file once as a test: if the file raises an error, the previous version stays in use.
    _Node(0, code)
    _nodes.clear()
    _code = code

def _handle(text):
    port, *arguments = json.loads(text)
    if port not in _nodes:
        _nodes[port] = _Node(port, _code)
    return json.dumps(_nodes[port].handle(*arguments))
`;
