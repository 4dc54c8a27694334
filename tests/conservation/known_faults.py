"""Faults that the test finds and that are not fixed yet. Each has a switch that keeps it from hiding the others.

A switch either vetoes a step, here, or weakens one promise, where scene.avoids() is called with its name. `--avoid ''`
turns all switches off. Delete a switch together with its fault. A release has none.
"""
from sandbox import is_within

KNOWN_FAULTS = {
    'inbox-mv-folder': 'A folder that is moved from the library into the inbox is deleted.',
}


def vetoes_move(scene, source, target):
    mount = scene.census.mount_of(source)
    is_folder_to_inbox = mount and source in scene.census.directories and is_within(target, mount.path + '/inbox')
    return is_folder_to_inbox and scene.avoids('inbox-mv-folder')
