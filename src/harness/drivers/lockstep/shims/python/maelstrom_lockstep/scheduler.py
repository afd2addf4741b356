"""A cooperative scheduler for real threads. Each has a lock of its own, on which it sleeps until it is its turn."""

from __future__ import annotations

from _thread import allocate_lock
from collections import deque
from collections.abc import Callable
from heapq import heappop, heappush
from itertools import count
from time import monotonic as real_monotonic
from time import sleep as real_sleep

from .channel import Channel

# How far the clocks advance whenever the program reads one. Without this, two readings in one step would be equal, and
# a loop that waits for the next millisecond would never end.
CLOCK_READ_NS = 1000

# After this many readings of a clock, or turns of threads, in one step, the program is taken to be spinning.
MAX_CLOCK_READS_PER_STEP = 1000
MAX_TURNS_PER_STEP = 200

REAL_WORK_POLL_S = 0.001


class Task:
    """A thread, as the scheduler sees it."""

    def __init__(self) -> None:
        self.turn = allocate_lock()
        self.turn.acquire()
        self.is_runnable = False


class Waiter:
    """One wait of a task. It ends with a wake-up or a timeout, whichever comes first."""

    def __init__(self, task: Task, handler: Callable[[], None] | None = None) -> None:
        self.task = task
        # Set only for a simulated signal: the handler that the main task runs when this waiter is woken.
        self.handler = handler
        self.is_waiting = True
        self.has_timed_out = False


class Scheduler:
    """Runs tasks in the order in which they become runnable, and ends the step when none is."""

    def __init__(self, channel: Channel, max_wait_s: float) -> None:
        """max_wait_s limits each real-time wait, as for a child process. A longer wait is reported as unsupported."""
        self.channel = channel
        self.current = self._main = Task()
        self._max_wait_s = max_wait_s
        # Work that takes real time, such as a child process. Maps a function that tells whether the work is still
        # pending to the work's name for error messages.
        self._real_work: dict[Callable[[], bool], str] = {}
        self._handlers: deque[Callable[[], None]] = deque()
        self._runnable: deque[Task] = deque()
        # A heap of (deadline, sequence number, waiter). Waiters that were woken stay in it until they reach its top.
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
        try:
            while waiter.is_waiting:
                self._switch()
        finally:
            # End the wait even if a signal handler has raised an exception.
            waiter.is_waiting = False
        return not waiter.has_timed_out

    def wake(self, waiter: Waiter) -> bool:
        """Makes a waiting task runnable. Returns False if its wait has already ended."""
        if not waiter.is_waiting:
            return False
        waiter.is_waiting = False
        if waiter.handler is not None:
            self._handlers.append(waiter.handler)
        self.add(waiter.task)
        return True

    def interrupt(self, handler: Callable[[], None]) -> None:
        """Has the main task run a handler in the middle of its wait, as a signal does."""
        self.wake(Waiter(self._main, handler))

    def interrupt_at(self, deadline_ns: int, handler: Callable[[], None]) -> Waiter:
        """Like interrupt, but at deadline_ns. To cancel it, set is_waiting of the returned waiter to False."""
        waiter = Waiter(self._main, handler)
        heappush(self._timers, (deadline_ns, next(self._ages), waiter))
        return waiter

    def await_real_work(self, is_pending: Callable[[], bool], name: str) -> None:
        """Keeps the step from ending until is_pending returns False."""
        self._real_work[is_pending] = name

    def sleep(self, timeout_s: float | None) -> None:
        self.wait(Waiter(self.current), timeout_s)

    def wait_until(self, poll: Callable[[], object], timeout_s: float | None) -> bool:
        """Suspends the current task until poll, which must not block, returns something true. False on a timeout."""
        waiter = Waiter(self.current)
        self._pollers[waiter] = poll
        try:
            return self.wait(waiter, timeout_s)
        finally:
            del self._pollers[waiter]

    def yield_turn(self) -> None:
        """Lets all other tasks run that can."""
        self._wake_due()
        self.add(self.current)
        self._switch()

    def add(self, task: Task) -> None:
        """Makes a task runnable. A new thread must acquire task.turn before it runs any of the program's code."""
        if not task.is_runnable:
            task.is_runnable = True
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
        while self._handlers and task is self._main:
            self._handlers.popleft()()

    def _next(self) -> Task:
        self._turns += 1
        if not self._runnable:
            self._wake_due()
        self._finish_real_work()
        if self._runnable and self._turns > MAX_TURNS_PER_STEP:
            self._report_busy()
        while not self._runnable:
            self._end_step(self._timers[0][0] if self._timers else None)
        task = self._runnable.popleft()
        task.is_runnable = False
        return task

    def _finish_real_work(self) -> None:
        """Waits in real time until a task is runnable, or no real work is left."""
        deadline = real_monotonic() + self._max_wait_s
        while self._real_work and not self._runnable:
            self._real_work = {is_pending: name for is_pending, name in self._real_work.items() if is_pending()}
            self._wake_due()
            if self._real_work and not self._runnable:
                if real_monotonic() > deadline:
                    self.channel.refuse(f"waits for {next(iter(self._real_work.values()))} that does not end")
                real_sleep(REAL_WORK_POLL_S)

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
