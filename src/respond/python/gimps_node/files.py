"""The modules that a user's file imports from its folder, and the files that it opens."""

import builtins
import contextlib
import importlib
import io
import json
import os
import pathlib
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
    """Replaces __import__. As in Python, the user's code gets its own queue.py in place of the standard library's.
    Unlike there, the library and this package keep the standard one, on which they depend."""
    package = name.partition(".")[0]
    if level > 0 or folder is None or package not in REPLACEABLE or not is_shadowed(package, globals or {}, folder.path):
        return real_import(name, globals, locals, fromlist, level)

    own = import_own(package, folder.path)
    # The file may be unrelated, such as an old random.py, so the standard module supplies the names that it lacks.
    vars(own).setdefault("__getattr__", lambda attribute: getattr(real_import(package), attribute))
    if name != package and "__path__" not in vars(own):
        return real_import(name, globals, locals, fromlist, level)

    innermost = real_import(f"{OWN_PACKAGE}.{name}", globals, locals, fromlist, level)
    return innermost if fromlist else own


def import_own(name: str, path: str) -> types.ModuleType:
    own_modules = sys.modules.setdefault(OWN_PACKAGE, types.ModuleType(OWN_PACKAGE))
    own_modules.__path__ = [path]
    return importlib.import_module(f"{OWN_PACKAGE}.{name}")


def find_in_own_node(main_globals: dict[str, Any], name: str) -> Any:
    """The main file is the module "node", as in the original exercise. A name that it lacks may be in the user's own
    node.py."""
    if name.startswith("__") or folder is None or not is_shadowed("node", main_globals, folder.path):
        raise AttributeError(f"module 'node' has no attribute '{name}'")
    return getattr(import_own("node", folder.path), name)


def is_shadowed(package: str, importer: dict[str, Any], path: str) -> bool:
    """Whether the importer is the user's code, and the folder has another file or package with this name."""
    importer_name = importer.get("__name__")
    if importer_name == f"{OWN_PACKAGE}.{package}" or not (importer_name == "node" or is_users(importer)):
        return False

    paths = [os.path.join(path, f"{package}.py"), os.path.join(path, package, "__init__.py")]
    return any(os.path.isfile(each) and each != importer.get("__file__") for each in paths)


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
