"""The modules that a user's file imports from its folder, and the files that it opens."""

import builtins
import contextlib
import importlib
import io
import json
import os
import pathlib
import re
import sys
import types
import weakref
from collections.abc import Sequence
from importlib.machinery import NamespaceLoader, SourceFileLoader
from typing import Any
from zipimport import zipimporter

# Without "", which stands for the current folder.
STANDARD_PATH = [path for path in sys.path if path]
# The package under which a user's module is imported if the standard library has one of the same name.
OWN_PACKAGE = "own_modules"
# Python has loaded these before it reads a user's file, so no file can replace them.
ALWAYS_LOADED = {*sys.builtin_module_names, "abc", "codecs", "encodings", "io", "os", "site", "stat"}
REPLACEABLE = sys.stdlib_module_names - ALWAYS_LOADED

# The Folder of python-respond.ts whose code is running. A page has none.
folder = None
open_files = weakref.WeakSet()


def use_folder(new):
    global folder
    folder = new
    # The folder comes last, so that the standard library never imports a user's file by mistake.
    if new is None:
        sys.path[:] = STANDARD_PATH
    elif new.path not in sys.path:
        sys.path[:] = [*STANDARD_PATH, new.path]


def write_folder(path, text):
    """Creates a folder in memory. `text` is a JSON object with the content of each file by its path.
    It becomes the current folder."""
    os.mkdir(path)
    os.chdir(path)
    for name, content in json.loads(text).items():
        file = pathlib.Path(path, name)
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(content, encoding="utf-8")


def is_users(module_globals):
    """The standard library is in a zip file, so only the user's modules have these loaders."""
    return isinstance(module_globals.get("__loader__"), (SourceFileLoader, NamespaceLoader))


def forget_modules():
    """The next import of a user's module reads its file again, and creates new variables."""
    if folder is None:
        return
    sys.modules.pop(OWN_PACKAGE, None)
    for name, module in list(sys.modules.items()):
        if is_users(getattr(module, "__dict__", {})):
            del sys.modules[name]
    # importlib.invalidate_caches() would also import importlib.metadata and reread the standard
    # library's index, which takes half as long as starting Python.
    for path, finder in list(sys.path_importer_cache.items()):
        if not isinstance(finder, zipimporter):
            del sys.path_importer_cache[path]


def import_module(
    name: str,
    globals: dict[str, Any] | None = None,
    locals: dict[str, Any] | None = None,
    fromlist: Sequence[str] = (),
    level: int = 0,
    real_import: Any = __import__,
) -> Any:
    """Replaces __import__, so that the user's code can import from its own queue.py. The standard library and this
    package get only the standard module, on which they depend."""
    package = name.partition(".")[0]
    own_text = read_own(package, globals or {}) if level == 0 and package in REPLACEABLE else None
    if own_text is None:
        return real_import(name, globals, locals, fromlist, level)

    try:
        standard = real_import(name, globals, locals, fromlist, level)
    except ImportError:
        own = import_own(package)
        innermost = real_import(f"{OWN_PACKAGE}.{name}", globals, locals, fromlist, level)
        return innermost if fromlist else own

    # If our build of the standard library lacks the module, Python has found the user's.
    return standard if name != package or is_users(vars(standard)) else combine(standard, package, own_text)


def combine(standard: types.ModuleType, name: str, own_text: str) -> types.ModuleType:
    """Returns the standard module, extended by the user's file of that name, whose classes and functions take
    precedence. The file may be unrelated, such as an old random.py, so it runs only when one of its names is used."""
    defined = set(re.findall(r"^(?:class|def) +(\w+)", own_text, re.MULTILINE))

    def find(attribute: str) -> Any:
        if not hasattr(standard, attribute) and os.path.isfile(os.path.join(folder.path, name, f"{attribute}.py")):
            return import_own(f"{name}.{attribute}")

        is_own = attribute in defined or (mentions(own_text, attribute) and not hasattr(standard, attribute))
        return getattr(import_own(name) if is_own else standard, attribute)

    module = types.ModuleType(name)
    vars(module).update({key: value for key, value in vars(standard).items() if key not in defined}, __getattr__=find)
    return module


def find_in_own_node(main_globals: dict[str, Any], name: str) -> Any:
    """The main file is the module "node", as in the original exercise. A name that it lacks may be in the user's own
    node.py."""
    if not mentions(read_own("node", main_globals) or "", name):
        raise AttributeError(f"module 'node' has no attribute '{name}'")
    return getattr(import_own("node"), name)


def mentions(text: str, name: str) -> bool:
    return not name.startswith("__") and name in re.findall(r"\w+", text)


def import_own(name: str) -> types.ModuleType:
    own_modules = sys.modules.setdefault(OWN_PACKAGE, types.ModuleType(OWN_PACKAGE))
    own_modules.__path__ = [folder.path]
    return importlib.import_module(f"{OWN_PACKAGE}.{name}")


def read_own(package: str, importer: dict[str, Any]) -> str | None:
    """If the importer is the user's code, returns the text of the folder's other file or package with this name."""
    importer_name = importer.get("__name__")
    if folder is None or importer_name == f"{OWN_PACKAGE}.{package}" or not (importer_name == "node" or is_users(importer)):
        return None

    for file in (f"{package}/__init__.py", f"{package}.py"):
        path = os.path.join(folder.path, file)
        if os.path.isfile(path) and path != importer.get("__file__"):
            folder.onImport(file)
            return pathlib.Path(path).read_text(encoding="utf-8-sig", errors="replace")
    return None


def compile_module(loader, name):
    """Ignores __pycache__, which misses a second change within the same second."""
    if folder is not None:
        folder.onImport(os.path.relpath(loader.path, folder.path))
    return loader.source_to_code(loader.get_data(loader.path), loader.path)


def open_file(file, *args, real_open=open, **kwargs):
    try:
        opened = real_open(file, *args, **kwargs)
    except FileNotFoundError:
        # node.py of the original exercise takes its name from this file.
        if os.path.basename(file) == "names.txt":
            return io.StringIO(os.environ["PORT"])
        raise
    open_files.add(opened)
    return opened


def flush():
    """The interpreter never exits, which is when Python would write what a file has buffered."""
    # This runs after every call, and usually no file is open.
    if not open_files:
        return
    for file in list(open_files):
        with contextlib.suppress(OSError, ValueError):
            file.flush()


def install():
    builtins.open = io.open = open_file
    builtins.__import__ = import_module
    SourceFileLoader.get_code = compile_module
