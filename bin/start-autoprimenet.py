"""Runs AutoPrimeNet for gimps-node: python3 start-autoprimenet.py SECONDS VERSION autoprimenet.py OPTIONS

AutoPrimeNet is the GIMPS client that fetches assignments and sends results. Its file is not changed. Instead, library functions that it calls are
monkey-patched, so that it registers this machine as gimps-node, sends the results of gimps-node, and fetches certificates.

The script runs until its standard input closes. A line on standard input also ends it, and gimps-node then restarts it to ask for work. Lines are
ignored during the first SECONDS, or always if SECONDS is 0. If AutoPrimeNet exits first, the script waits for SECONDS before it exits too.

Before it stops, it waits up to 10 s for pending requests, because AutoPrimeNet would repeat a request whose answer it has not recorded. It then
removes AutoPrimeNet's lock files.
"""

import argparse
import configparser
import io
import logging
import optparse
import os
import re
import runpy
import signal
import sys
import threading
import time

SECONDS, VERSION, PROGRAM, OPTIONS = float(sys.argv[1]), sys.argv[2], sys.argv[3], sys.argv[4:]
FIXED_OPTIONS = ["--mlucas", "--results-file", "results.json.txt", "--cert-work", "--no-version-check"]

# Exit code after an exchange that only registered the machine. gimps-node then starts the next one, which asks for work.
ONLY_REGISTERED = 3

# AutoPrimeNet's own limit of lines in worktodo.txt. With more workers than that, some would never get one.
DEFAULT_MAX_EXPONENTS = 15

# Messages that are shown on the terminal besides warnings and errors, and warnings that are hidden: one that every new assignment causes, and those
# about connections that are tried again. autoprimenet.log has everything.
SHOWN_MESSAGES = re.compile(r"Got assignment|Sending result|Assignment registered|Unreserving|Proof file .*uploaded|CERT .*downloaded")
HIDDEN_WARNINGS = ("Finish cannot be estimated", "Retrying (")

started = time.time()
locks, pending_requests, stopping = set(), set(), threading.Event()


def option(name, default):
    return OPTIONS[OPTIONS.index(name) + 1] if name in OPTIONS else default


def read_settings():
    """Returns AutoPrimeNet's settings and their path: prime.ini, unless that file belongs to Prime95."""
    folder = option("--workdir", ".")
    path = os.path.join(folder, "prime.ini")
    if os.path.exists(path):
        with io.open(path, encoding="utf-8") as file:
            if re.search(r"^(StressTester|UsePrimenet|V\d+OptionsConverted)\s*=", file.read(), re.M):
                path = os.path.join(folder, "autoprimenet.ini")
    settings = configparser.RawConfigParser(strict=False, allow_no_value=True)
    settings.optionxform = str
    settings.read(path, encoding="utf-8")
    return settings, path


def is_registered():
    return read_settings()[0].has_option("PrimeNet", "ComputerGUID")


def write_settings():
    """Writes our program name, and a limit of assignments that is high enough for all workers. Returns the name of the settings file."""
    settings, path = read_settings()
    for section in ("PrimeNet", "Internals"):
        if not settings.has_section(section):
            settings.add_section(section)
    settings.set("Internals", "program", "gimps-node " + VERSION)
    # --num-cache is the number of workers minus one. The limit allows two assignments for each worker.
    needed = 2 * (int(option("--num-cache", 0)) + 1)
    if int(settings.get("PrimeNet", "MaxExponents", fallback=None) or DEFAULT_MAX_EXPONENTS) < needed:
        settings.set("PrimeNet", "MaxExponents", str(needed))
    with io.open(path + ".new", "w", encoding="utf-8") as file:
        settings.write(file)
    os.replace(path + ".new", path)
    return os.path.basename(path)


def wrap(owner, name, decorator):
    """Replaces the function owner.name with decorator(owner.name). The functions below, up to track_requests(), are such decorators."""
    setattr(owner, name, decorator(getattr(owner, name)))


def accept_our_results(compile_pattern):
    """AutoPrimeNet sends only the results of programs that a regular expression lists. This adds gimps-node to that list."""

    def compile_with_name(pattern, *flags):
        if isinstance(pattern, str) and pattern.startswith('"(?:Prime95|'):
            pattern = pattern.replace("(?:", "(?:gimps-node|", 1)
        return compile_pattern(pattern, *flags)

    return compile_with_name


def allow_certificates(fail):
    """AutoPrimeNet allows --cert-work only for the program PRPLL. This suppresses its usage error for other programs."""
    return lambda parser, message: message.startswith("Proof certification work") or fail(parser, message)


def show_selected(emit):
    def emit_selected(handler, record):
        text = record.getMessage()
        if type(handler) is not logging.StreamHandler:
            emit(handler, record)
        elif SHOWN_MESSAGES.match(text) or (record.levelno >= logging.WARNING and not text.startswith(HIDDEN_WARNINGS)):
            print("AutoPrimeNet: " + text)

    return emit_selected


def write_sent_results_at_once(open_text):
    """Flushes each line of AutoPrimeNet's record of sent results, because stop() exits without flushing files."""

    def open_line_buffered(path, *args, **kwargs):
        if str(path).endswith("results_sent.txt"):
            kwargs["buffering"] = 1
        return open_text(path, *args, **kwargs)

    return open_line_buffered


def track_created_locks(open_file):
    def open_and_track(path, flags, *args, **kwargs):
        file = open_file(path, flags, *args, **kwargs)
        if flags & os.O_EXCL and str(path).endswith(".lck"):
            locks.add(path)
        return file

    return open_and_track


def track_removed_locks(remove):
    def remove_and_track(path, *args, **kwargs):
        remove(path, *args, **kwargs)
        locks.discard(path)

    return remove_and_track


def track_requests(send):
    """Tracks pending HTTP requests, and blocks new ones once this script is stopping."""

    def send_and_track(*args, **kwargs):
        while stopping.is_set():
            time.sleep(1)
        request = object()
        pending_requests.add(request)
        try:
            return send(*args, **kwargs)
        finally:
            pending_requests.discard(request)

    return send_and_track


def stop():
    stopping.set()
    deadline = time.time() + 10
    while pending_requests and time.time() < deadline:
        time.sleep(0.05)
    # Leaves time to record the last answer in results_sent.txt.
    time.sleep(0.2)
    for path in list(locks):
        os.remove(path)
    os._exit(0)


def stop_on_stdin():
    for _ in sys.stdin:
        if 0 < SECONDS < time.time() - started:
            break
    stop()


wrap(re, "compile", accept_our_results)
wrap(argparse.ArgumentParser, "error", allow_certificates)
wrap(optparse.OptionParser, "error", allow_certificates)
wrap(logging.StreamHandler, "emit", show_selected)
wrap(io, "open", write_sent_results_at_once)
wrap(os, "open", track_created_locks)
wrap(os, "remove", track_removed_locks)
try:
    import requests

    wrap(requests.Session, "request", track_requests)
except ImportError:
    # gimps-node has checked for it if AutoPrimeNet needs it.
    pass
# A terminal sends Ctrl-C to this process too. gimps-node closes the standard input when it exits.
signal.signal(signal.SIGINT, signal.SIG_IGN)
threading.Thread(target=stop_on_stdin, daemon=True).start()
was_registered = is_registered()
# With --upload-proofs, AutoPrimeNet uploads without registering the machine first. Its first ordinary run does nothing but that.
if "--upload-proofs" in OPTIONS and not was_registered:
    OPTIONS = [each for each in OPTIONS if each != "--upload-proofs"] + ["--timeout", "0"]
sys.argv = [PROGRAM, "--config-file", write_settings()] + FIXED_OPTIONS + OPTIONS
code = 0
try:
    runpy.run_path(PROGRAM, run_name="__main__")
except SystemExit as error:
    code = error.code or 0
if SECONDS > 0:
    print("AutoPrimeNet exited with code {}, and starts again in {:.0f} s".format(code, SECONDS))
    time.sleep(SECONDS)
elif code == 0 and not was_registered and is_registered():
    code = ONLY_REGISTERED
sys.exit(code)
