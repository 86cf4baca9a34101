"""Stand-ins for the packages that node.py of the original exercise imports. Its web server never
starts, and what it posts to another node becomes a message of the real node."""

import json
import logging
import re
import sys
import types

from . import runtime

INERT_MODULES = ["flask", "flask_cors", "waitress", "backendy_stuff", "backendy_stuff.primes", "backendy_stuff.utils"]


class Inert:
    """Has every attribute and does nothing. As a decorator it leaves the function as it is."""

    logger = logging.getLogger("node")

    def __getattr__(self, name):
        if name.startswith("__"):
            raise AttributeError(name)
        return self

    def __call__(self, *args, **kwargs):
        return args[0] if len(args) == 1 and callable(args[0]) else Inert()

    def __getitem__(self, key):
        return self

    def __setitem__(self, key, value):
        pass


class Response:
    ok, status_code, text = True, 200, "OK"

    def raise_for_status(self):
        pass


# Without a limit, an endless loop that sends would exhaust a node's memory before its time is up.
MAX_MESSAGES_PER_CALL = 2_000


def send(peer, message):
    if len(runtime.call.sent) >= MAX_MESSAGES_PER_CALL:
        raise RuntimeError(f"a loop has sent more than {MAX_MESSAGES_PER_CALL:,} messages in one call")
    runtime.call.sent.append((peer, json.dumps([message.get(name) for name in ("msg_type", "msg_originator", "ttl", "data")])))


def post(url, data=None, **options):
    port = re.search(r":(\d+)", url)
    if port is None:
        raise ValueError(f"{url} has no port, so it is not the address of a node")
    send(int(port[1]), options.get("json") or json.loads(data))
    return Response()


class Session(Inert):
    post = staticmethod(post)

    def __enter__(self):
        return self

    def __exit__(self, *error):
        pass


def add_module(name, **members):
    module = sys.modules[name] = types.ModuleType(name)
    vars(module).update(members, __path__=[], __getattr__=Inert().__getattr__)
    return module


def install():
    for name in INERT_MODULES:
        add_module(name)
    # A post never fails, so it is enough that `except` accepts these.
    errors = dict.fromkeys(["RequestException", "ConnectionError", "HTTPError", "Timeout", "ConnectTimeout", "ReadTimeout"], ConnectionError)
    add_module("requests", post=post, Session=Session, exceptions=add_module("requests.exceptions", **errors), **errors)
