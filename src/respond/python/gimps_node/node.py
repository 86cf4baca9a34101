"""One node's import of the user's file, with the globals of the original exercise
(https://github.com/Haseeb-Qureshi/p2p_assignment), such as STATE and send_message_to.

A solution of that exercise works by side effects. So each call copies the real node's state into
STATE, runs the user's function, and returns what it changed and sent. All other variables, and the
user's own fields of STATE, keep their values.
"""

import collections
import functools
import json
import os
import re
import sys
import time
import traceback
import types

from . import files, libraries, notices, runtime, values

MESSAGE_TYPES = ("PING", "PONG", "PRIME")
CONTAINERS = {set, dict, list, collections.deque, collections.OrderedDict, collections.defaultdict}
# These bound the memory of a node that runs for months.
MAX_RECEIVED_MESSAGES = 20_000
MAX_LOGS = 1000
# The original refuses lower ports, but a node may have any id.
LOWEST_PORT = 1024


class Node:
    def __init__(self, program, port, peers=()):
        module = sys.modules["node"] = types.ModuleType("node")
        self.globals = vars(module)
        self.timers = []
        # For each peer, the real node's timestamp that the entry in STATE stands for.
        self.last_heard = {}
        # The (originator, msg_id) pairs that the real node was asked to remember.
        self.remembered = set()
        provided = provided_globals(port, module, program.file)
        self.globals.update(provided, __file__=program.path, __getattr__=functools.partial(files.find_in_own_node, self.globals))
        ports = [port, *peers, *range(port + 1, port + program.argument_count)]
        sys.argv[:] = [program.file, *(str(max(each, LOWEST_PORT)) for each in ports[: program.argument_count])]
        os.environ["PORT"] = sys.argv[1]
        files.forget_modules()
        exec(program.code, self.globals)
        fill_placeholders(self.globals, provided)
        fill_placeholders(self.state, provided["STATE"])
        self.globals["MY_PORT"] = port
        self.state["port"] = port
        # The file's own send_message_to can reach other nodes only through requests.
        if "requests" not in program.imports:
            self.globals["send_message_to"] = provided["send_message_to"]
        self.globals["send_message_to"] = notices.checking_sends(values.noting_ids(self.globals["send_message_to"]), port)
        for name in ("log_message", "log_error"):
            if self.globals[name] is not provided[name]:
                self.globals[name] = also_printing(self.globals[name], provided[name])

    @property
    def state(self):
        return self.globals["STATE"]

    def run(self, name, state, message):
        """Calls respond, or a routine if `message` is None. Returns the effects for python-respond.ts."""
        self.copy_state(state)
        peers_before = dict(self.state["peers"])
        before = {**state, "peers": peers_before, "port": self.state.get("port"), "awake": self.state.get("awake")}
        runtime.call.own_ids = range(state["msg_id"], state["msg_id"] + notices.MAX_OWN_IDS)
        if message is None:
            self.call(name, state["now"])
            runtime.call.notices += notices.on_state(self.state, before, is_routine=True)
            return {"evicted": [peer for peer in peers_before if peer not in self.state["peers"]]}
        state_before = dict(self.state)
        is_remembered = self.respond(state, message)
        # With a coarse clock, the sender's new timestamp may equal the old one.
        senders = (message["msg_forwarder"], message["msg_originator"])
        heard = [
            peer
            for peer, at in self.state["peers"].items()
            if peer not in peers_before or (at is not peers_before[peer] if peer in senders else at != peers_before[peer])
        ]
        self.last_heard.update(dict.fromkeys(heard, state["now"]))
        largest = [self.state["biggest_prime"], self.state["biggest_prime_sender"]]
        is_changed = largest != [state["biggest_prime"], state["biggest_prime_sender"]]
        wrong_values = values.wrong_values(self.globals, peers_before, heard, state["now"], message)
        runtime.call.notices += notices.on_state(self.state, before, is_routine=False)
        runtime.call.notices += notices.on_wrong_values(wrong_values, "evict_stale_peers" in self.globals)
        wrong_values += values.own_keys(self.state, state_before, message)
        return {"heard": heard, "isRemembered": is_remembered, "largest": largest if is_changed else None, "wrongValues": wrong_values}

    def call(self, name, now, *args):
        result = self.globals[name](*args)
        if isinstance(result, types.CoroutineType):
            result.close()
            raise TypeError(f"{name} must not be async")
        runtime.run_due_threads(now)

    def copy_state(self, state):
        self.state.update({name: state[name] for name in ("biggest_prime", "biggest_prime_sender", "msg_id")})
        table, last_heard = self.state["peers"], dict(state["peers"])
        if list(table) != list(last_heard):
            entries = {peer: table.get(peer, float(at)) for peer, at in last_heard.items()}
            table.clear()
            table.update(entries)
        # The real node also hears messages that respond does not get. But a timestamp in a form of
        # the user's own, such as a datetime, stays as it is.
        for peer, at in last_heard.items():
            known = self.last_heard.get(peer, at)
            if abs(at - known) > 0.001 and type(table[peer]) is float and abs(table[peer] - known) < 1:
                table[peer] = float(at)
        self.last_heard = last_heard
        if isinstance(self.globals["LOGS"], list):
            del self.globals["LOGS"][:-MAX_LOGS]

    def respond(self, state, message):
        """Returns whether the function has stored something, which counts as remembering the message."""
        msg_id, originator = message["msg_id"], message["msg_originator"]
        arguments = (message["msg_type"], msg_id, message["msg_forwarder"], originator, message["ttl"], message["data"])
        received = self.globals["RECEIVED_MESSAGES"]
        if not isinstance(received, set):
            received = set()
        if state["hasSeen"]:
            # The real node also knows its own messages, and those from before the file was saved.
            # Solutions identify a message by either order of this pair. A message that the function
            # has stored itself it must also recognize itself, or a wrong key would go unnoticed.
            is_stored = (originator, msg_id) in self.remembered
            lent = set() if is_stored else {(msg_id, originator), (originator, msg_id)} - received
            received |= lent
            try:
                self.call("respond", state["now"], *arguments)
            finally:
                received -= lent
            return False
        if len(self.remembered) > MAX_RECEIVED_MESSAGES:
            self.remembered.clear()
            received.clear()
        if (originator, msg_id) in self.remembered:
            self.forget(originator, msg_id)
        size_before = sum(map(len, self.containers()))
        self.call("respond", state["now"], *arguments)
        if sum(map(len, self.containers())) <= size_before:
            return False
        self.remembered.add((originator, msg_id))
        return True

    def containers(self):
        """Where a solution may keep the messages that it has seen."""
        state = self.state
        others = {id(state), id(state["peers"]), id(self.globals["LOGS"]), id(self.globals["__builtins__"])}
        return [value for value in (*self.globals.values(), *state.values()) if type(value) in CONTAINERS and id(value) not in others]

    def forget(self, originator, msg_id):
        """Only the real node knows that a peer has restarted, and uses its msg_ids again."""
        self.remembered.remove((originator, msg_id))
        for container in self.containers():
            for key in [key for key in container if is_key_of(key, originator, msg_id)]:
                container.pop(key) if isinstance(container, dict) else container.remove(key)


def fill_placeholders(variables, provided):
    """A file may define a provided name only to satisfy an editor, as in `STATE = None`."""
    for name, value in provided.items():
        own = variables.get(name)
        is_empty_text = isinstance(own, str) and not own
        if own is None or own is ... or is_empty_text or (isinstance(value, dict) and not hasattr(own, "items")):
            variables[name] = value


def is_key_of(key, originator, msg_id):
    """Recognizes keys such as (5001, 7), (7, 5001, "PING") and "5001:7"."""
    if isinstance(key, str):
        key = [int(digits) for digits in re.findall(r"\d+", key)]
    return isinstance(key, (tuple, list, frozenset)) and originator in key and msg_id in key


def provided_globals(port, module, file):
    """A file with nothing but functions finds these. A whole node.py defines its own."""

    def send_message_to(peer, message, forwarded):
        if type(peer) is not int:
            raise TypeError(f"peer must be a port number, not {peer!r}")
        if "ttl" not in message:
            raise ValueError("the message has no ttl")
        if message.get("msg_type") not in MESSAGE_TYPES:
            raise ValueError("the message has no valid msg_type")
        if forwarded and "msg_originator" not in message:
            raise ValueError("a forwarded message needs its msg_originator")
        libraries.send(peer, message if forwarded else {**message, "msg_originator": port})

    def update_last_heard_from(peer):
        module.STATE["peers"][peer] = time.time()

    def log_message(message, received=False):
        print(message)

    def log_error(e):
        print("error:", describe_exception(e, file) if isinstance(e, BaseException) else e)

    state = dict(name=str(port), port=port, peers={}, biggest_prime=2, biggest_prime_sender=port, msg_id=0, awake=True)
    return dict(
        zip(MESSAGE_TYPES, MESSAGE_TYPES),
        MESSAGE_TYPES=set(MESSAGE_TYPES),
        MY_PORT=port,
        MY_NAME=str(port),
        STATE=state,
        RECEIVED_MESSAGES=set(),
        LOGS=[],
        time=time,
        json=json,
        only_if_awake=libraries.Inert(),
        send_message_to=send_message_to,
        update_last_heard_from=update_last_heard_from,
        log_message=log_message,
        log_error=log_error,
    )


def lines_in(error: BaseException, file: str) -> list[int]:
    """The lines of the user's file in the traceback, outermost first."""
    lines = []
    for frame, line in traceback.walk_tb(error.__traceback__):
        # What send_message_to refuses is a mistake of its caller.
        if frame.f_code.co_name == "send_message_to" and lines:
            break
        if frame.f_code.co_filename == file:
            lines.append(line)
    return lines


def describe_exception(error: BaseException, file: str) -> str:
    """Returns the exception's type and text, after the innermost line of the user's file that led to it."""
    lines = lines_in(error, file)
    # An exception that was never raised has no traceback, so name the line that logs it.
    lines = lines or [line for frame, line in traceback.walk_stack(sys._getframe()) if frame.f_code.co_filename == file][:1]
    place = f"{file}:{lines[-1]}: " if lines else ""
    return f"{place}{type(error).__name__}: {error}"


def also_printing(log, show):
    """node.py logs into a list for its dashboard. What the student logs there is printed as well."""

    def log_and_show(*args, **kwargs):
        logged = [*args, *kwargs.values()]
        if logged and sys._getframe(1).f_code.co_name not in ("send_message_to", "log_error"):
            show(kwargs.get("message", logged[0]))
        return log(*args, **kwargs)

    return log_and_show
