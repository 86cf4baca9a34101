"""Ends a call that takes too long. JavaScript raises SIGINT when the time is up, and again and again
until the call has ended."""

import signal
import sys

# Any number that sys.monitoring does not reserve for debuggers and profilers.
TOOL = 4

# The name of the user's file.
file = None
# The line at which it was first interrupted.
line = None


class Timeout(BaseException):
    pass


def on_signal(number, frame):
    global line
    while frame is not None and frame.f_code.co_filename != file:
        frame = frame.f_back
    if frame is None:
        return
    if line is not None:
        # The code has caught the exception. From now on each of its lines raises it, also those of `except`.
        sys.monitoring.set_events(TOOL, sys.monitoring.events.LINE)
    line = line or frame.f_lineno
    raise Timeout


def on_line(code, number):
    if code.co_filename == file:
        raise Timeout


def watch(name):
    global file, line
    if line is not None:
        sys.monitoring.set_events(TOOL, 0)
    file, line = name, None


def install():
    sys.monitoring.use_tool_id(TOOL, "timeout")
    sys.monitoring.register_callback(TOOL, sys.monitoring.events.LINE, on_line)
    signal.signal(signal.SIGINT, on_signal)
    # The user's file may not replace that handler.
    signal.signal = lambda number, handler: signal.SIG_DFL
