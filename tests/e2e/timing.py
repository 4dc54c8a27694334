"""Time in tests; tests/support/timing.h states the rules."""

import json
import os

# The deadline for an event that must happen.
HANG_S = 120 * int(os.environ.get("LIMIT_FACTOR", "1"))
TIMING_IS_CHECKED = bool(os.environ.get("VS_TIMING"))


def assert_timely(condition, message):
    """Assert a condition that a slow machine can violate."""
    assert condition or not TIMING_IS_CHECKED, message


def await_releases(mount):
    """close() returns before the kernel's RELEASE, with which the mount completes or drops a file."""
    with open(f"{mount}/.vstack/control", "r+b", buffering=0) as control:
        control.write(b'{"command":"wait-media"}')
        assert json.loads(control.read(4096))["ok"]
