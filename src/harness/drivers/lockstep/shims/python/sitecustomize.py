"""Runs an unmodified Python program in lock-step.

Python imports this module at startup, because it is on PYTHONPATH.
"""

import os
import sys


def _import_shadowed() -> None:
    """Imports the installation's own sitecustomize, which this one hides.

    For example, Homebrew's sitecustomize adds folders to sys.path.
    """
    sys.path.remove(os.path.dirname(__file__))
    shim = sys.modules.pop(__name__)
    try:
        __import__(__name__)
    except ModuleNotFoundError:
        sys.modules[__name__] = shim


# Child processes import this module too. They do not inherit the seed, so the shim is not installed there.
_seed = os.environ.pop("MAELSTROM_LOCKSTEP_SEED", None)
if _seed is not None:
    if sys.implementation.name != "cpython" or sys.version_info < (3, 9):  # noqa: UP036
        os.write(1, b"\x1e!runs on another Python than CPython 3.9 or later\n")
        os._exit(1)
    import maelstrom_lockstep

    maelstrom_lockstep.install(int(_seed), float(os.environ["MAELSTROM_LOCKSTEP_MAX_WAIT_MS"]) / 1000)
_import_shadowed()
