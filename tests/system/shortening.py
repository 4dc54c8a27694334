"""Shortens a sequence of steps that fails."""
import time


def shorten(steps, try_steps, seconds):
    """Remove ever smaller runs of steps while the failure stays. try_steps() returns the steps up to it, or None."""
    deadline, size = time.monotonic() + seconds, max(len(steps) // 2, 1)
    while size > 0:
        end = len(steps)
        while end > 0 and time.monotonic() < deadline:
            start = max(end - size, 0)
            shorter = try_steps(steps[:start] + steps[end:])
            steps = steps if shorter is None else shorter
            end = min(start, len(steps))
        size //= 2
    return steps
