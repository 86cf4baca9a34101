# A node with few links and lazy push: each PING lists the latest messages, and a node that lacks one asks for it.
import contextlib, json, random, socket, sys, threading, time
me, peers0 = int(sys.argv[1]), [int(p) for p in sys.argv[2].split(",") if p] if len(sys.argv) > 2 else []
lock, count = threading.RLock(), 0
links, last_seen = {}, {}  # By socket, since a peer may have two links: the peer's id, and when a message last arrived.
seen, addresses = {}, set(peers0)  # `seen` holds the PRIMEs, by originator and msg_id.
WANTED_LINKS = 4  # With 3, about one network in 300 needs five hops, which is too slow for level 9.
def new(kind, ttl=0, data=None, **more):
    global count
    with lock: count += 1; n = count
    return {"msg_type": kind, "msg_id": n, "msg_forwarder": me, "msg_originator": me, "ttl": ttl, "data": data, **more}
def send(sock, m):
    try: sock.sendall((json.dumps(m) + "\n").encode())
    except OSError: pass
def ping(): return new("PING", news=list(seen)[-20:])
def read_link(sock):
    try:
        for line in sock.makefile("rb"):
            try: m = json.loads(line); f = m["msg_forwarder"]
            except Exception: continue
            with lock:
                if f == me: return
                links[sock], last_seen[sock] = f, time.monotonic()
                if m["msg_type"] == "WANTED":
                    for k in m["news"]:
                        if seen.get(tuple(k)): send(sock, {**seen[tuple(k)], "msg_forwarder": me, "ttl": 0})
                    continue
                if m["msg_type"] not in ("PING", "PONG", "PRIME"): continue
                lacking = [k for k in m.get("news", []) if tuple(k) not in seen and k[0] != me]
                if lacking: send(sock, {"msg_type": "WANTED", "msg_forwarder": me, "news": lacking})
                if m["msg_type"] == "PING": send(sock, new("PONG"))
                key = (m["msg_originator"], m["msg_id"])
                if m["msg_type"] != "PRIME" or key in seen or key[0] == me: continue
                seen[key] = m
                addresses.add(key[0])
                for s, p in links.items():
                    if m["ttl"] > 0 and p not in (f, key[0]): send(s, {**m, "msg_forwarder": me, "ttl": m["ttl"] - 1})
    except OSError: pass
    finally:
        with lock: links.pop(sock, None); last_seen.pop(sock, None)
        sock.close()
def dial():
    while True:
        time.sleep(random.uniform(.5, 1.5))
        with lock: linked = set(links.values()); candidates = sorted(addresses - linked - {me})
        if len(linked) >= WANTED_LINKS: continue
        for a in random.sample(candidates, len(candidates)):
            try: s = socket.create_connection(("127.0.0.1", a), 2)
            except OSError: continue
            s.settimeout(None)
            with lock: links[s], last_seen[s] = a, time.monotonic(); send(s, ping())
            threading.Thread(target=read_link, args=(s,), daemon=True).start()
            break
def routines():
    tick = 0
    while True:
        time.sleep(1); tick += 1
        with lock:
            for s in links:
                if time.monotonic() - last_seen[s] > 10:
                    with contextlib.suppress(OSError): s.shutdown(socket.SHUT_RDWR)  # This ends read_link.
                elif tick % 5 == 0: send(s, ping())
server = socket.create_server(("127.0.0.1", me), backlog=64)
for f in (dial, routines): threading.Thread(target=f, daemon=True).start()
while True:
    s, _ = server.accept(); threading.Thread(target=read_link, args=(s,), daemon=True).start()
