"""Patches modules when the program imports them. Importing them all would double the time that a node takes to start."""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from types import ModuleType

Patch = Callable[[ModuleType], None]


class _Finder:
    """Lets the other finders find a module, and has its loader apply the patch."""

    def __init__(self) -> None:
        self.patches: dict[str, Patch] = {}

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> object:
        patch = self.patches.get(name)
        if patch is None:
            return None
        specs = (finder.find_spec(name, path, target) for finder in sys.meta_path if finder is not self)
        spec = next(filter(None, specs), None)
        if spec is not None:
            execute = spec.loader.exec_module

            def execute_and_patch(module: ModuleType) -> None:
                execute(module)
                patch(module)

            spec.loader.exec_module = execute_and_patch
        return spec


_finder = _Finder()
sys.meta_path.insert(0, _finder)


def on_import(name: str, patch: Patch) -> None:
    """Calls patch with the module once it has been imported, which may be now."""
    if name in sys.modules:
        patch(sys.modules[name])
    else:
        _finder.patches[name] = patch
