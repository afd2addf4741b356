"""A cooperative scheduler for real threads. Each has a lock of its own, on which it sleeps until it is its turn."""

from __future__ import annotations

from _thread import allocate_lock
from collections import deque
from collections.abc import Callable
from heapq import heappop, heappush
from itertools import count

from .channel import Channel

# How far the clocks advance whenever the program reads one. Without this, two readings in one step would be equal, and
# a loop that waits for the next millisecond would never end.
CLOCK_READ_NS = 1000

# After this many readings of a clock, or turns of threads, in one step, the program is taken to be spinning.
MAX_CLOCK_READS_PER_STEP = 1000
MAX_TURNS_PER_STEP = 200


class Task:
    """A thread, as the scheduler sees it."""

    def __init__(self) -> None:
        self.turn = allocate_lock()
        self.turn.acquire()


class Waiter:
    """One wait of a task. It ends by the first of a wake-up and a timeout."""

    def __init__(self, task: Task) -> None:
        self.task = task
        self.is_waiting = True
        self.has_timed_out = False


class Scheduler:
    """Runs tasks in the order in which they become runnable, and ends the step when none is."""

    def __init__(self, channel: Channel) -> None:
        self.channel = channel
        self.current = Task()
        self._runnable: deque[Task] = deque()
        # A heap of (deadline, age, waiter). Waiters that were woken stay in it until they reach its top.
        self._timers: list[tuple[int, int, Waiter]] = []
        self._ages = count()
        # The waiters for file descriptors, each with the function that polls them.
        self._pollers: dict[Waiter, Callable[[], object]] = {}
        self._clock_reads = 0
        self._turns = 0

    def read_monotonic_ns(self) -> int:
        """Reads the clock for the program."""
        self._clock_reads += 1
        if self._clock_reads > MAX_CLOCK_READS_PER_STEP:
            self._report_busy()
            self.yield_turn()
        self.channel.now_ns += CLOCK_READ_NS
        return self.channel.now_ns

    def wait(self, waiter: Waiter, timeout_s: float | None) -> bool:
        """Suspends the current task. Returns whether it was woken before the timeout."""
        if timeout_s is not None:
            deadline_ns = self.channel.now_ns + int(timeout_s * 1e9) + 1
            heappush(self._timers, (deadline_ns, next(self._ages), waiter))
        self._switch()
        return not waiter.has_timed_out

    def wake(self, waiter: Waiter) -> bool:
        """Makes a waiting task runnable. Returns False if its wait has already ended."""
        if not waiter.is_waiting:
            return False
        waiter.is_waiting = False
        self._runnable.append(waiter.task)
        return True

    def sleep(self, timeout_s: float | None) -> None:
        self.wait(Waiter(self.current), timeout_s)

    def wait_until(self, poll: Callable[[], object], timeout_s: float | None) -> bool:
        """Suspends the current task until poll, which must not block, returns something true. False on a timeout."""
        waiter = Waiter(self.current)
        self._pollers[waiter] = poll
        was_woken = self.wait(waiter, timeout_s)
        del self._pollers[waiter]
        return was_woken

    def yield_turn(self) -> None:
        """Lets all other tasks run that can."""
        self._wake_due()
        self._runnable.append(self.current)
        self._switch()

    def add(self, task: Task) -> None:
        """Schedules the task of a new thread, which must begin by acquiring its turn."""
        self._runnable.append(task)

    def exit(self) -> None:
        """Ends the current task."""
        self.current = self._next()
        self.current.turn.release()

    def _switch(self) -> None:
        task = self.current
        self.current = following = self._next()
        if following is not task:
            following.turn.release()
            task.turn.acquire()

    def _next(self) -> Task:
        self._turns += 1
        if not self._runnable:
            self._wake_due()
        if self._runnable and self._turns > MAX_TURNS_PER_STEP:
            self._report_busy()
        while not self._runnable:
            self._end_step(self._timers[0][0] if self._timers else None)
        return self._runnable.popleft()

    def _wake_due(self) -> None:
        timers = self._timers
        while timers and (timers[0][0] <= self.channel.now_ns or not timers[0][2].is_waiting):
            waiter = heappop(timers)[2]
            waiter.has_timed_out = self.wake(waiter)
        self.channel.feed()
        for waiter, poll in self._pollers.items():
            if waiter.is_waiting and _is_ready(poll):
                self.wake(waiter)

    def _report_busy(self) -> None:
        """Ends the step although there is more to do, so that a little time passes."""
        self._end_step(0)

    def _end_step(self, until_ns: int | None) -> None:
        self.channel.wait(until_ns)
        self._clock_reads = self._turns = 0
        self._wake_due()


def _is_ready(poll: Callable[[], object]) -> bool:
    try:
        return bool(poll())
    except (OSError, ValueError):
        # Its descriptor was closed. The task polls again, and gets the error itself.
        return True
