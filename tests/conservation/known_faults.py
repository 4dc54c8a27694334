"""Faults that the test finds and that are not fixed yet. Each has a switch that keeps it from hiding the others.

A switch vetoes a step or weakens one promise, where scene.avoids() is called with its name. `--avoid ''` turns all
switches off. Delete a switch together with its fault. No step is vetoed for a fault that is not listed here.
"""

KNOWN_FAULTS: dict[str, str] = {
    'video-over-internal-file':
        'A node or the metadata takes a file with one of its own names, such as sb-*.dat or meta/reserve.4, for its '
        'own, and rewrites or deletes it. No video is moved onto such a name, and a copy there is no second copy.',
    'hidden-cluster-node':
        'A cluster cannot use a node that a mounted disk hides while that disk stays mounted, and only its daemon, '
        'not `status`, names the cause. When the cluster is started again, such a node counts as a failed disk.',
}
