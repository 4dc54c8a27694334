"""Faults that the test finds and that are not fixed yet. Each has a switch that keeps it from hiding the others.

A switch vetoes a step or weakens one promise, where scene.avoids() is called with its name. `--avoid ''` turns all
switches off. Delete a switch together with its fault. No step is vetoed for a fault that is not listed here.
A release has none.
"""

KNOWN_FAULTS: dict[str, str] = {}
