"""Patches modules when the program imports them.

Importing them all would double the time that a node takes to start.
"""

from __future__ import annotations

import sys
from collections.abc import Callable, Sequence
from types import ModuleType

Patch = Callable[[ModuleType], None]


class _Loader:
    """Wraps a loader, which may be shared by many modules, to patch one of them."""

    def __init__(self, real: object, patches: list[Patch]) -> None:
        self._real = real
        self._patches = patches

    def exec_module(self, module: ModuleType) -> None:
        self._real.exec_module(module)
        for patch in self._patches:
            patch(module)

    def __getattr__(self, name: str) -> object:
        return getattr(self._real, name)


class _Finder:
    """Lets the other finders find a module, and has its loader apply the patch."""

    def __init__(self) -> None:
        self.patches: dict[str, list[Patch]] = {}

    def find_spec(self, name: str, path: Sequence[str] | None, target: ModuleType | None = None) -> object:
        if name not in self.patches:
            return None
        specs = (finder.find_spec(name, path, target) for finder in sys.meta_path if finder is not self)
        spec = next(filter(None, specs), None)
        if spec is not None:
            spec.loader = _Loader(spec.loader, self.patches[name])
        return spec


_finder = _Finder()
sys.meta_path.insert(0, _finder)


def on_import(name: str, patch: Patch) -> None:
    """Calls patch with the module once it has been imported, which may be now."""
    if name in sys.modules:
        patch(sys.modules[name])
    else:
        _finder.patches.setdefault(name, []).append(patch)
