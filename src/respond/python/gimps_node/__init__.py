"""The Python side of python-respond.ts. The build adds this package to Pyodide's standard library.

program.py     compiles a user's file, and is what JavaScript calls
node.py        the globals of one node, and what a call did to them
notices.py     what the code did that a real node ignores or corrects
values.py      wrong timestamps and msg_ids, which the actions of a call do not show
libraries.py   stand-ins for the web server and the HTTP client of the original exercise
files.py       the user's other modules, and the files that the code opens
runtime.py     the clock, randomness, threads and output of the node that is running
interrupt.py   ends a call that takes too long
"""
