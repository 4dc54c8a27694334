"""Faults that the test finds and that are not fixed yet. Each has a switch that keeps it from hiding the others.

A switch either vetoes a step, here, or weakens one promise, where scene.avoids() is called with its name. `--avoid ''`
turns all switches off. Delete a switch together with its fault. A release has none.
"""
from ledger import MIRROR_STATE, contains
from sandbox import is_within

KNOWN_FAULTS = {
    'accepted-without-trash': 'The policy `hold` is accepted in a library without a trash, and keeps nothing.',
    'adopt-after-cut-import': '`mirror --adopt` retires the files that the library lacks.',
    'clock-was-ahead': 'A wrong clock expires the trash and the kept files, and misleads `undo`.',
    'export-hangup-trash-off': 'An interrupted `export --move` leaves the trash off.',
    'export-into-mirror': '`export --move` takes the copies of a mirror for its own.',
    'hold-policy-hard-link': 'A hard link bypasses the policy `hold`.',
    'inbox-mv-folder': 'A folder that is moved from the library into the inbox is deleted.',
    'keep-in-minutes': '`mirror --keep 12m` silently expires all kept files.',
    'mirror-deletes-user-copy': 'A mirror deletes a copy that the user made of one of its files, with `cp -a` or `mv`.',
    'restore-skips-staged': 'An import from a mirror skips the videos that arrived during a hold.',
}


def adopts_last_copy(scene, call):
    destination = call.name == 'mirror' and call.has('--adopt') and scene.census.locate(call.operands[-1])
    return destination and any(places and all(contains(destination, place) for place in places)
                               for places in map(scene.ledger.counted_places, scene.ledger.owed))


def moves_into_mirror(scene, call):
    if call.name not in ('export', 'import') or not call.has('--move'):
        return False
    targets = call.operands[1:] if call.name == 'export' else call.operands[-1:]
    locations = [location for path in targets for location in scene.census.locate_tree(path)]
    has_copies = any(contains(location, copy) for location in locations for copy in scene.ledger.mirror_paths)
    return has_copies or any(MIRROR_STATE in path for path in targets)


VETOES = {
    'adopt-after-cut-import': adopts_last_copy,
    'export-into-mirror': moves_into_mirror,
}


def vetoes_command(scene, call):
    return any(applies(scene, call) and scene.avoids(name) for name, applies in VETOES.items() if call.paths())


def vetoes_move(scene, source, target):
    mount = scene.census.mount_of(source)
    is_folder_to_inbox = mount and source in scene.census.directories and is_within(target, mount.path + '/inbox')
    return is_folder_to_inbox and scene.avoids('inbox-mv-folder')


def excuse_staged_files(scene):
    """Call it after each census."""
    for content in list(scene.ledger.owed):
        places = scene.ledger.counted_places(content)
        is_only_staged = places and all(MIRROR_STATE + '/staged/' in place.path for place in places)
        if is_only_staged and scene.avoids('restore-skips-staged'):
            scene.ledger.give_up(content, 'restore-skips-staged')


def excuse_mirror(scene, destination):
    """Call it before a mirror runs."""
    ledger = scene.ledger
    mirrored = {content for content, _ in ledger.mirrored}
    for place in [place for place in ledger.copies if contains(destination, place) and place.content in mirrored]:
        if not ledger.is_in_mirror(place) and scene.avoids('mirror-deletes-user-copy'):
            ledger.hand_over(place)
