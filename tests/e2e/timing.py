"""Time in tests; tests/support/timing.h states the rules."""

import os

# The deadline for an event that must happen.
HANG_S = 120 * int(os.environ.get("LIMIT_FACTOR", "1"))
TIMING_IS_CHECKED = bool(os.environ.get("VS_TIMING"))


def assert_timely(condition, message):
    """Assert a condition that a slow machine can violate."""
    assert condition or not TIMING_IS_CHECKED, message
