"""Gives a program the seeded bytes of os.urandom when it reads /dev/urandom or /dev/random.

The program opens the real device, so that arguments and errors are Python's own. Its bytes are replaced before the
program sees them. A device is recognized by its number, so it does not matter by which path it was opened.
"""

from __future__ import annotations

import builtins
import io
import os
import stat
from collections.abc import Callable, Sequence
from functools import partial
from os import stat as real_stat


def _device_number(file: object) -> int | None:
    """The number of a character device; None for any other file."""
    try:
        status = real_stat(file)
    except OSError:
        return None
    return status.st_rdev if stat.S_ISCHR(status.st_mode) else None


def _is_random_device(fd: int) -> bool:
    number = _device_number(fd)
    return number is not None and number in map(_device_number, ("/dev/urandom", "/dev/random"))


def _overwrite(buffer: object) -> int:
    view = memoryview(buffer).cast("B")
    view[:] = os.urandom(len(view))
    return len(view)


def _read(real: Callable[..., bytes], fd: int, *args: int) -> bytes:
    data = real(fd, *args)
    return os.urandom(len(data)) if _is_random_device(fd) else data


def _read_vector(real: Callable[..., int], fd: int, buffers: Sequence[object], *args: int) -> int:
    count = real(fd, buffers, *args)
    if _is_random_device(fd):
        for buffer in buffers:
            _overwrite(buffer)
    return count


def _read_into(real: Callable[..., int], fd: int, buffer: object) -> int:
    count = real(fd, buffer)
    if _is_random_device(fd):
        _overwrite(buffer)
    return count


def _open(real: Callable[..., object], /, *args: object, **kwargs: object) -> object:
    """A file object bypasses os.read. But its buffered and text layers call the methods of its raw file by name."""
    file = real(*args, **kwargs)
    binary = getattr(file, "buffer", file)
    raw = getattr(binary, "raw", binary)
    if _is_random_device(raw.fileno()):
        # These do not use the descriptor: in open(...).read(8), Python closes the file before it makes the call.
        raw.read = os.urandom
        raw.readinto = _overwrite
    return file


def install() -> None:
    wrappers = {"read": _read, "pread": _read, "readv": _read_vector, "preadv": _read_vector, "readinto": _read_into}
    for name, wrapper in wrappers.items():
        if hasattr(os, name):
            setattr(os, name, partial(wrapper, getattr(os, name)).__call__)
    builtins.open = io.open = partial(_open, io.open).__call__
