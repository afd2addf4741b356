"""Seeds what differs from one real process to the next: random numbers, the process id, and the order of sets.

The harness seeds the hashes of strings, through PYTHONHASHSEED.
"""

from __future__ import annotations

import os
import sys
import threading
from _random import Random
from collections.abc import Iterable
from itertools import count
from os import getpid, kill
from types import ModuleType

from .imports import on_import


class System:
    """The functions of the module os that differ between processes."""

    def __init__(self, seed: int) -> None:
        self._random = Random(seed)
        # A fake pid above the highest pid of Linux and macOS, so that a signal to it reaches no real process.
        self._pid = 2**22 + 1 + seed % 2**22

    def urandom(self, size: int) -> bytes:
        return self._random.getrandbits(8 * size).to_bytes(size, "little")

    def getrandom(self, size: int, flags: int = 0) -> bytes:
        return self.urandom(size)

    def getpid(self) -> int:
        return self._pid

    def kill(self, pid: int, signal: int) -> None:
        kill(getpid() if pid == self._pid else pid, signal)


def _patch_random(module: ModuleType) -> None:
    real_seed = module.Random.seed

    def seed(self: object, a: object = None, version: int = 2) -> None:
        real_seed(self, int.from_bytes(os.urandom(16), "little") if a is None else a, version)

    module.Random.seed = seed
    module._urandom = os.urandom
    module.seed = module._inst.seed
    module.seed()


def _patch_uuid(module: ModuleType) -> None:
    """Makes uuid1 deterministic. It would use the MAC address, and a system library that reads the real clock."""
    module._generate_time_safe = None
    module._node = 0x02_00_00_00_00_01


_hashes = count(1)


def _hash_by_age(instance: object) -> int:
    """A hash from a counter. It replaces the default hash, which depends on a randomized memory address."""
    attributes = instance.__dict__
    if "_lockstep_hash" not in attributes:
        attributes["_lockstep_hash"] = next(_hashes)
    return attributes["_lockstep_hash"]


def _patch_futures(module: ModuleType) -> None:
    """Gives futures a deterministic hash, because wait and as_completed iterate over sets of futures."""
    module.Future.__hash__ = _hash_by_age


def _patch_tasks(module: ModuleType) -> None:
    """Makes asyncio.as_completed start coroutines in the given order, not in the order of their memory addresses."""
    real = module.as_completed

    def as_completed(fs: Iterable[object], **options: object) -> object:
        return real([module.ensure_future(awaitable) for awaitable in dict.fromkeys(fs)], **options)

    module.as_completed = as_completed


def install(seed: int) -> None:
    system = System(seed)
    for name in ("urandom", "getrandom", "getpid", "kill"):
        setattr(os, name, getattr(system, name))
    on_import("random", _patch_random)
    on_import("uuid", _patch_uuid)

    threading.Thread.__hash__ = _hash_by_age
    # Make asyncio use its pure-Python futures and tasks, because the C versions cannot be patched.
    sys.modules["_asyncio"] = None
    on_import("asyncio.futures", _patch_futures)
    on_import("asyncio.tasks", _patch_tasks)
    on_import("concurrent.futures._base", _patch_futures)
