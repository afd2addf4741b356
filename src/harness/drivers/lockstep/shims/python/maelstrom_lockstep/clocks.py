"""The modules time and datetime in virtual time."""

from __future__ import annotations

import time
from time import asctime, ctime, gmtime, localtime, strftime, struct_time
from types import ModuleType

from .imports import on_import
from .scheduler import Scheduler


class Time:
    """The functions of the module time that read a clock or sleep."""

    def __init__(self, scheduler: Scheduler) -> None:
        self._scheduler = scheduler

    def monotonic_ns(self) -> int:
        return self._scheduler.read_monotonic_ns()

    def monotonic(self) -> float:
        return self._scheduler.read_monotonic_ns() / 1e9

    perf_counter_ns = monotonic_ns
    perf_counter = monotonic

    def time_ns(self) -> int:
        return self._scheduler.read_monotonic_ns() + self._scheduler.channel.wall_offset_ns

    def time(self) -> float:
        return self.time_ns() / 1e9

    def clock_gettime_ns(self, clock: int) -> int:
        return self.time_ns() if clock == time.CLOCK_REALTIME else self.monotonic_ns()

    def clock_gettime(self, clock: int) -> float:
        return self.clock_gettime_ns(clock) / 1e9

    def gmtime(self, seconds: float | None = None) -> struct_time:
        return gmtime(self.time() if seconds is None else seconds)

    def localtime(self, seconds: float | None = None) -> struct_time:
        return localtime(self.time() if seconds is None else seconds)

    def ctime(self, seconds: float | None = None) -> str:
        return ctime(self.time() if seconds is None else seconds)

    def asctime(self, moment: struct_time | None = None) -> str:
        return asctime(moment or self.localtime())

    def strftime(self, template: str, moment: struct_time | None = None) -> str:
        return strftime(template, moment or self.localtime())

    def sleep(self, seconds: float) -> None:
        if seconds < 0:
            raise ValueError("sleep length must be non-negative")
        if seconds == 0:
            self._scheduler.yield_turn()
        else:
            self._scheduler.sleep(seconds)


def _patch_datetime(module: ModuleType) -> None:
    """datetime.datetime reads the system's clock in C, and cannot be changed. So a subclass takes its place."""
    real = module.datetime

    class Transparent(type):
        def __instancecheck__(cls, instance: object) -> bool:
            return isinstance(instance, real) if cls is datetime else super().__instancecheck__(instance)

    class datetime(real, metaclass=Transparent):
        __slots__ = ()
        __module__ = "datetime"
        __qualname__ = "datetime"

        @classmethod
        def now(cls, tz: object = None) -> datetime:
            return cls.fromtimestamp(time.time(), tz)

        @classmethod
        def utcnow(cls) -> datetime:
            return cls.now(module.timezone.utc).replace(tzinfo=None)

    module.datetime = datetime


def install(scheduler: Scheduler) -> None:
    virtual = Time(scheduler)
    for name in dir(Time):
        if not name.startswith("_"):
            setattr(time, name, getattr(virtual, name))
    on_import("threading", lambda module: setattr(module, "_time", virtual.monotonic))
    on_import("datetime", _patch_datetime)
