"""Reduces a history to few steps that still show a difference of one kind."""

import dataclasses
from collections.abc import Callable

from harness.histories.history import History

# Returns the number of steps up to the difference, or 0 if there is none.
Trial = Callable[[History], int]


def shrink(history: History, trial: Trial, budget: int) -> History:
    """Drops ever shorter runs of steps. A trial runs both sides, so there are at most `budget`."""
    size = len(history.steps) // 2
    while size and budget:
        end = len(history.steps) - 1  # the last step shows the difference
        while end > 0 and budget:
            start, budget = max(end - size, 0), budget - 1
            steps = history.steps[:start] + history.steps[end:]
            if count := trial(dataclasses.replace(history, steps=steps)):
                history = dataclasses.replace(history, steps=steps[:count])
            end = min(start, len(history.steps) - 1)
        size = min(size, len(history.steps)) // 2
    return history
