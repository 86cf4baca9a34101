"""Gives the user's code the clock and the randomness of the node that calls it, so that a simulation
is reproducible, and collects what it prints.

Pyodide has no threads. The work of a Thread or a Timer is done at the end of a call instead.
"""

import concurrent.futures
import datetime
import io
import logging
import random
import sys
import threading
import time

# Time stands still during a call. After this many reads it moves, so that busy waiting ends.
EXACT_CLOCK_READS = 1000
# The work of a timer with at most this delay is still part of the call that started it.
SHORT_DELAY_SECONDS = 1
MAX_PRINTED_CHARACTERS = 100_000


class Call:
    """One run of the user's code. While its file is imported, `draw` and `timers` are None."""

    def __init__(self, now, draw=None, timers=None, is_copy=False):
        self.now = now
        self.draw = draw
        # The node's (due time, thread) pairs.
        self.timers = timers
        # The file is imported once more for each node. That must not repeat its output.
        self.is_copy = is_copy
        self.clock_reads = 0
        # (peer, message as JSON) pairs.
        self.sent = []
        # For values.py: the forwarded messages with the msg_id that each had, and the readings of time.monotonic().
        self.given_ids = []
        self.uptimes = []
        # For notices.py: the notices so far, the msg_ids that a new message may have, and the messages already checked.
        self.notices = []
        self.own_ids = range(0)
        self.checked_messages = []


call = Call(time.time())


class Output(io.TextIOBase):
    encoding = "utf-8"
    printed = ""

    def write(self, text):
        if not call.is_copy:
            self.printed += text[: MAX_PRINTED_CHARACTERS - len(self.printed)]
        return len(text)

    def reconfigure(self, **options):
        pass

    def take(self):
        lines, self.printed = self.printed.splitlines(), ""
        return lines


output = Output()


def read_clock():
    call.clock_reads += 1
    # The sum is a new object each time, by which node.py recognizes a renewed timestamp.
    call.now = call.now + (0.001 if call.clock_reads > EXACT_CLOCK_READS else 0.0)
    return call.now


def read_uptime():
    call.uptimes = [*call.uptimes[-EXACT_CLOCK_READS:], read_clock()]
    return call.uptimes[-1]


def sleep(seconds):
    """Returns at once, since the node would receive nothing meanwhile."""
    call.now += seconds


class Datetime(datetime.datetime):
    @classmethod
    def now(cls, tz=None):
        return cls.fromtimestamp(read_clock(), tz)

    @classmethod
    def utcnow(cls):
        return cls.now(datetime.UTC).replace(tzinfo=None)


class Random(random.Random):
    """choice(a) is a[floor(draw * len(a))], as a solution in JavaScript would compute it."""

    def random(self):
        return super().random() if call.draw is None else call.draw()

    def _randbelow(self, n):
        return int(self.random() * n) if n <= 2**32 else self._randbelow_with_getrandbits(n)


def start_thread(thread):
    # Threads that start during the import are the file's server and timers. The node has its own.
    if call.timers is not None:
        call.timers.append((call.now + getattr(thread, "interval", 0), thread))


def join_thread(thread, timeout=None):
    for entry in [entry for entry in call.timers or [] if entry[1] is thread]:
        run_thread(entry)


def run_due_threads(now):
    while due := [entry for entry in call.timers if entry[0] <= now + SHORT_DELAY_SECONDS or not hasattr(entry[1], "interval")]:
        run_thread(min(due, key=lambda entry: entry[0]))


def run_thread(entry):
    call.timers.remove(entry)
    due_at, thread = entry
    call.now = max(call.now, due_at)
    if not isinstance(thread, threading.Timer):
        thread.run()
    elif not thread.finished.is_set():
        thread.function(*thread.args, **thread.kwargs)


def submit(executor, function, /, *args, **kwargs):
    future = concurrent.futures.Future()
    try:
        future.set_result(function(*args, **kwargs))
    except Exception as error:
        future.set_exception(error)
    return future


def add_handler(logger, handler, add=logging.Logger.addHandler):
    """All nodes share the loggers, so only the first import of a file sets them up."""
    if not call.is_copy:
        add(logger, handler)


def configure_logging(configure=logging.basicConfig, **options):
    """With force=True, a later import would remove the handlers of the first."""
    if not call.is_copy:
        configure(**options)


def reset_loggers():
    for logger in [logging.root, *logging.root.manager.loggerDict.values()]:
        if isinstance(logger, logging.Logger):
            logger.handlers.clear()
    logging.root.setLevel(logging.WARNING)


def install():
    sys.stdout = sys.stderr = output
    # Students print Mersenne numbers.
    sys.set_int_max_str_digits(0)
    time.time = read_clock
    time.monotonic = time.perf_counter = read_uptime
    time.time_ns = time.monotonic_ns = time.perf_counter_ns = lambda: int(read_clock() * 1e9)
    time.sleep = sleep
    datetime.datetime = Datetime
    generator = Random(0)
    for name in random.__all__:
        if hasattr(generator, name):
            setattr(random, name, getattr(generator, name))
    threading.Thread.start = start_thread
    threading.Thread.join = join_thread
    concurrent.futures.ThreadPoolExecutor.submit = submit
    logging.Logger.addHandler = add_handler
    logging.basicConfig = configure_logging
