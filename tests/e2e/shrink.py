"""Makes a failing list of steps shorter, with many attempts side by side."""

import time
from typing import Callable, TypeVar

Step = TypeVar("Step")


def shrink(steps: list[Step], fail: Callable[[list[list[Step]]], list[bool]], seconds: float) -> list[Step]:
    """`fail` tells of each candidate whether it still fails. No round begins after `seconds`."""
    until = time.monotonic() + seconds
    size = max(1, len(steps) // 8)
    while time.monotonic() < until:
        def without(starts: list[int]) -> list[Step]:
            return [step for i, step in enumerate(steps) if i - i % size not in starts]

        starts = list(range(0, len(steps), size))
        spare = [start for start, fails in zip(starts, fail([without([start]) for start in starts])) if fails]
        if not spare and size == 1:
            break
        if spare:
            # Parts that are spare one by one need not be so together.
            spare.reverse()
            together = [without(spare[:n]) for n in range(len(spare), 1, -1)]
            steps = next((c for c, fails in zip(together, fail(together)) if fails), without(spare[:1]))
        size = max(1, min(size // 2, len(steps) // 8))
    return steps
