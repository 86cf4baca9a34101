// Correct solutions of the exercise in many styles of Python. Each is one plain solution with some
// of its parts replaced.

const PLAIN = {
	top: "",
	def: "def respond(msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):",
	first: "pass",
	hear: "update_last_heard_from(PEER)",
	key: "(msg_originator, msg_id)",
	isSeen: "key in RECEIVED_MESSAGES",
	remember: "RECEIVED_MESSAGES.add(key)",
	pong: 'send_message_to(msg_forwarder, {"msg_type": PONG, "ttl": 0, "data": None}, False)',
	copy: '{"msg_type": PRIME, "msg_originator": msg_originator, "ttl": ttl - 1, "data": data}',
	peers: 'list(STATE["peers"])',
	forward: "send_message_to(peer, copy, True)",
	bottom: "",
};

export function solution(changes: Partial<typeof PLAIN> = {}): string {
	const { top, def, first, hear, key, isSeen, remember, pong, copy, peers, forward, bottom } = { ...PLAIN, ...changes };
	return `${top}
${def}
    ${first}
    ${hear.replaceAll("PEER", "msg_forwarder")}
    key = ${key}
    if msg_originator == MY_PORT or ${isSeen}:
        return
    ${remember}
    if msg_type == PING:
        ${pong}
    if msg_type == PRIME:
        if data > STATE["biggest_prime"]:
            STATE.update(biggest_prime=data, biggest_prime_sender=msg_originator)
        ${hear.replaceAll("PEER", "msg_originator")}
        if ttl > 0:
            copy = ${copy}
            for peer in ${peers}:
                if peer not in (msg_forwarder, msg_originator):
                    ${forward}
${bottom}`;
}

/**
 * A program with a web server, which uses the same packages and names as node.py of the original
 * exercise.
 */
export const SERVER = `import logging, random, sys, threading, time
import requests
from flask import Flask, jsonify, request
from flask_cors import CORS
from waitress import serve
from backendy_stuff.primes import find_next_mersenne_prime
from backendy_stuff.utils import only_if_awake

server = Flask("gossip")
server.config["DEBUG"] = False
CORS(server)
MY_PORT = int(sys.argv[1])
assert MY_PORT >= 1024
with open("names.txt") as names:
    MY_NAME = random.choice(names.readlines())
PING, PONG, PRIME = "PING", "PONG", "PRIME"
LOGS, RECEIVED_MESSAGES = [], set()
STATE = dict(port=MY_PORT, peers={}, biggest_prime=2, biggest_prime_sender=MY_PORT, msg_id=0, awake=True, handled=0)

def log_message(message, received):
    LOGS.append(message)

@only_if_awake(STATE)
def send_message_to(peer, message, forwarded):
    body = {"msg_originator": STATE["port"]} | message | {"msg_id": STATE["msg_id"], "msg_forwarder": STATE["port"]}
    log_message(body, False)
    try:
        requests.post(f"http://127.0.0.1:{peer}/receive", json=body, timeout=body["ttl"] + 1).raise_for_status()
    except requests.exceptions.ConnectionError:
        pass
    STATE["msg_id"] += 1

@server.route("/state")
def show_state():
    return jsonify(STATE)
`;

const inOwn = (container: string, add: string) => ({
	top: `import collections\nSEEN = ${container}`,
	isSeen: "key in SEEN",
	remember: `SEEN${add}`,
});

export const STYLES: Readonly<Record<string, string>> = {
	plain: solution(),
	"tabs, CRLF and a byte-order mark": `\uFEFF${solution().replaceAll("    ", "\t").replaceAll("\n", "\r\n")}`,
	"the pair in the other order": solution({ key: "(msg_id, msg_originator)" }),
	"a string as the key": solution({ key: 'f"{msg_originator}:{msg_id}"' }),
	"a named tuple as the key": solution({
		top: "from typing import NamedTuple\nclass Key(NamedTuple):\n    origin: int\n    number: int\n    kind: str",
		key: "Key(msg_originator, msg_id, msg_type)",
	}),
	"a set of its own": solution(inOwn("set()", ".add(key)")),
	"a list of its own": solution(inOwn("[]", ".append(key)")),
	"a deque of its own": solution(inOwn("collections.deque(maxlen=100)", ".append(key)")),
	"a dictionary of its own": solution(inOwn("collections.OrderedDict()", "[key] = time.time()")),
	"a set in STATE": solution({ isSeen: 'key in STATE.setdefault("seen", set())', remember: 'STATE["seen"].add(key)' }),
	"globals that are assigned anew": solution({
		first: "global RECEIVED_MESSAGES, STATE; STATE = {**STATE}",
		remember: "RECEIVED_MESSAGES = RECEIVED_MESSAGES | {key}",
	}),
	"timestamps from an imported time()": solution({
		top: "from time import time",
		hear: 'STATE["peers"][PEER] = time()',
	}),
	"timestamps in whole seconds": solution({ hear: 'STATE["peers"][PEER] = int(time.time())' }),
	"another name for the peers": solution({
		top: 'TABLE = STATE["peers"]',
		hear: "TABLE[PEER] = time.time()",
		peers: "sorted(TABLE)",
	}),
	unpacking: solution({ peers: '[*STATE["peers"]]', copy: `{**${PLAIN.copy}, "msg_id": msg_id}` }),
	"type hints": solution({
		top: "from __future__ import annotations\nfrom typing import Optional",
		def: "def respond(\n    msg_type: str, msg_id: int, msg_forwarder: int, msg_originator: int, ttl: int, data: int | None,\n) -> None:",
	}),
	"a dataclass": solution({
		top: "from dataclasses import asdict, dataclass\n@dataclass(frozen=True)\nclass Copy:\n    msg_type: str\n    msg_originator: int\n    ttl: 'int'\n    data: int",
		copy: "asdict(Copy(PRIME, msg_originator, ttl - 1, data))",
	}),
	"an enum": solution({
		top: "import enum\nclass Kind(str, enum.Enum):\n    PING = 'PING'\n    PONG = 'PONG'\nPING, PONG = Kind",
	}),
	"match and the walrus": solution({ pong: `match (kind := msg_type):\n            case "PING": ${PLAIN.pong}` }),
	"a decorator with a lock": solution({
		top: "import functools, threading\nLOCK = threading.RLock()\ndef locked(f):\n    @functools.wraps(f)\n    def call(*args):\n        with LOCK: return f(*args)\n    return call",
		def: `@locked\n${PLAIN.def}`,
	}),
	"a method": solution({
		def: "def handle(self, msg_type, msg_id, msg_forwarder, msg_originator, ttl, data):",
		bottom: "class Handler:\n    handle = handle\nrespond = Handler().handle",
	}),
	"a thread for each send": solution({
		top: "import threading",
		forward: "threading.Thread(target=send_message_to, args=(peer, copy, True)).start()",
	}),
	"a thread pool": solution({
		top: "from concurrent.futures import ThreadPoolExecutor\nPOOL = ThreadPoolExecutor(4)",
		forward: "POOL.submit(send_message_to, peer, copy, forwarded=True).result()",
	}),
	"a timer": solution({ top: "from threading import Timer", pong: `Timer(0.1, lambda: ${PLAIN.pong}).start()` }),
	"a random pause": solution({ top: "import random", first: "time.sleep(random.uniform(0, 0.05))" }),
	logging: solution({
		top: "import logging\nlogging.basicConfig(level=logging.DEBUG)",
		first: 'logging.getLogger(__name__).debug("%s", data)',
	}),
	"a Mersenne number in print": solution({
		first: 'print(f"{2 ** 21701 - 1}"[:9], 1 / (time.time() - START), end="")',
		top: "START = time.time()",
	}),
	"a deep copy": solution({ top: "from copy import deepcopy", first: 'STATE["peers"] = deepcopy(STATE["peers"])' }),
	"an optional import": solution({
		top: "try:\n    import numpy\nexcept ImportError:\n    numpy = None",
		first: "assert numpy is None",
	}),
	"placeholders for an editor": solution({
		top: "STATE = {}\nMY_PORT = 0\ndef send_message_to(*args): ...\ndef update_last_heard_from(peer):\n    pass",
	}),
	"a whole program": solution({
		top: SERVER,
		def: `@only_if_awake(STATE)\n${PLAIN.def}`,
		first: 'STATE["handled"] += 1',
		bottom: 'if __name__ == "__main__":\n    raise SystemExit("the main block ran")',
	}),
	"a whole program that starts its threads at once": solution({
		top: SERVER,
		bottom:
			"def forever():\n    while True: time.sleep(5)\nthreading.Thread(target=forever).start()\nserve(server, port=MY_PORT)",
	}),
	"a whole program with packages and files that respond does not need": solution({
		top: `${SERVER}from dotenv import load_dotenv\nload_dotenv()\nPAGE = open("index.html").read()`,
	}),
};
