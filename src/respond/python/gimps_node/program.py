"""Compiles a user's file, which may be a whole node.py of the original exercise, and runs its
functions for JavaScript. The file is imported, so its __main__ block does not run.

Every answer is a pair in JSON: the results or an "error", and the lines that were printed.
"""

import ast
import json
import os
import random
import traceback

from . import fields, files, interrupt, libraries, runtime
from .files import write_folder  # For JavaScript.
from .node import Node, lines_in

PARAMETERS = "msg_type, msg_id, msg_forwarder, msg_originator, ttl, data"
PROVIDED_FUNCTIONS = ("send_message_to", "update_last_heard_from", "log_message", "log_error")
# The id of the node for which a file is imported first, to see whether it can be.
TRIAL_PORT = 5000
MAX_ARGUMENTS = 4
# The user's values may not be JSON. JavaScript then says what is wrong with them.
RESULT_ENCODER = json.JSONEncoder(default=repr, allow_nan=False)

# Returns the next random number of the real node that is calling.
draw = None


def install(draw_random):
    global draw
    draw = draw_random
    for module in (runtime, libraries, files, interrupt):
        module.install()


class Program:
    def __init__(self, source, file, folder=None):
        self.source, self.file = source.removeprefix("\ufeff"), file
        self.folder = folder
        self.path = file if folder is None else os.path.join(folder.path, file)
        # How many ports sys.argv has: the node's own, and then those of peers.
        self.argument_count = 1
        # For each name that a skipped statement would have defined, why it was skipped.
        self.missing = {}
        self.lines_of_functions = {}

    def load(self, now):
        """Imports the file once. Answers with the names of its functions."""
        return self.answer(None, lambda: self.compile_and_try(now))

    def new_node(self, port):
        """Returns a function that takes a request as JSON, and answers with the effects of that call.
        The first request has no name, and imports the file. The request null asks for the fields
        that the user has added to STATE."""
        node = None

        def run(name, state, message):
            nonlocal node
            if name is None:
                # The import took place a moment ago, so that no time since the start is 0.
                runtime.call = runtime.Call(state["now"] - 0.001, is_copy=True)
                random.seed(port)
                node = Node(self, port, [peer for peer, _ in state["peers"]])
                return {}
            runtime.call = runtime.Call(state["now"], draw, node.timers)
            return node.run(name, state, message) | {"sent": runtime.call.sent, "notices": runtime.call.notices}

        def handle(text):
            request = json.loads(text)
            if request is None:
                return self.answer(None, lambda: fields.added_fields(node.state))
            return self.answer(request["name"], lambda: run(**request))

        return handle

    def compile_and_try(self, now):
        tree = ast.parse(self.source, self.file)
        tree.body = [statement for statement in tree.body if not is_placeholder(statement)]
        self.lines_of_functions = {each.name: each.lineno for each in tree.body if isinstance(each, (ast.FunctionDef, ast.AsyncFunctionDef))}
        self.imports = {name for statement in ast.walk(tree) for name in imported_packages(statement)}
        while True:
            self.code = compile(tree, self.file, "exec", dont_inherit=True)
            runtime.call = runtime.Call(now)
            runtime.reset_loggers()
            try:
                functions = [name for name, value in Node(self, TRIAL_PORT).globals.items() if callable(value)]
                break
            except (Exception, SystemExit) as error:
                if not self.add_argument(error) and not self.skip_statement(tree, error):
                    raise
                runtime.output.take()
        if "respond" not in functions:
            raise NameError(f'there is no function: write "def respond({PARAMETERS}):"')
        definitions = {each.name: each for each in tree.body if isinstance(each, ast.FunctionDef)}
        return {"functions": functions, "emptyFunctions": [name for name, each in definitions.items() if is_empty(each)]}

    def add_argument(self, error):
        """Some programs need a peer on their command line, and others refuse one. Returns whether
        the error may be due to a missing argument."""
        reads_arguments = "argv" in self.source or "argparse" in self.imports
        if not reads_arguments or not isinstance(error, (IndexError, ValueError, AssertionError, SystemExit)):
            return False
        self.argument_count += 1
        return self.argument_count <= MAX_ARGUMENTS

    def skip_statement(self, tree, error):
        """A whole program may need packages, files, input and environment variables for parts that never run
        here. That is an error only once a function uses what is missing. Returns False for any other error."""
        cause, lines = self.cause_of(error), lines_in(error, self.file)
        is_missing = isinstance(cause, (ImportError, OSError, EOFError)) or (isinstance(cause, KeyError) and "environ" in self.source)
        if "flask" not in self.imports or not lines or not is_missing:
            return False
        statement = next(each for each in tree.body if lines[0] <= each.end_lineno)
        tree.body.remove(statement)
        for part in ast.walk(statement):
            if isinstance(part, ast.alias):
                self.missing[part.asname or part.name.split(".")[0]] = cause
            elif isinstance(part, ast.Name) and isinstance(part.ctx, ast.Store):
                self.missing[part.id] = cause
            elif isinstance(part, (ast.FunctionDef, ast.ClassDef)):
                self.missing[part.name] = cause
        if "respond" in self.missing:
            return False
        return True

    def answer(self, function, work):
        interrupt.watch(self.file)
        files.use_folder(self.folder)
        try:
            result = work()
            text = RESULT_ENCODER.encode(result)
        except BaseException as error:
            text = json.dumps({"error": self.describe(error, function)})
        if interrupt.line is not None:
            text = json.dumps({"error": {"isTimeout": True, "line": interrupt.line}})
        files.flush()
        printed = runtime.output.take()
        return f"[{text},{json.dumps(printed) if printed else '[]'}]"

    def describe(self, error, function):
        if isinstance(error, SyntaxError) and error.filename == self.file:
            return {"reason": f"{type(error).__name__}: {error.msg}", "line": error.lineno}
        lines = lines_in(error, self.file)
        # Without a line of the user's, the function could not be called, as with a wrong number of parameters.
        line = lines[-1] if lines else self.lines_of_functions.get(function)
        # Unlike str(), this adds Python's "Did you mean" to a misspelt name.
        summary = traceback.TracebackException.from_exception(self.cause_of(error), lookup_lines=False)
        reason = " ".join(text.strip() for text in summary.format_exception_only()).removeprefix("node.")
        in_modules = [
            f" ({os.path.basename(frame.f_code.co_filename)}, line {number})"
            for frame, number in traceback.walk_tb(error.__traceback__)
            if files.is_users(frame.f_globals)
        ]
        return {"reason": reason + "".join(in_modules[-1:]), "line": line}

    def cause_of(self, error):
        return self.missing.get(error.name, error) if isinstance(error, NameError) else error


def imported_packages(statement):
    if isinstance(statement, ast.Import):
        return [alias.name.split(".")[0] for alias in statement.names]
    return [statement.module.split(".")[0]] if isinstance(statement, ast.ImportFrom) and statement.module else []


def is_placeholder(statement):
    """An empty definition of a provided function, such as one that only satisfies an editor."""
    match statement:
        case ast.FunctionDef(name=name):
            return name in PROVIDED_FUNCTIONS and is_empty(statement)
        case ast.Assign(targets=[ast.Name(id=name)], value=ast.Lambda(body=ast.Constant())):
            return name in PROVIDED_FUNCTIONS
    return False


def is_empty(function):
    return all(map(is_filler, function.body))


def is_filler(statement):
    """What stands in a function that is not written yet."""
    match statement:
        case ast.Pass() | ast.Global() | ast.Expr(ast.Constant()) | ast.Return(None | ast.Constant()):
            return True
        case ast.Raise(ast.Name("NotImplementedError") | ast.Call(ast.Name("NotImplementedError"))):
            return True
    return False
