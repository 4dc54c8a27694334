"""The steps in which the administrator writes files, and uses mv, cp -a, rsync, ln and rm on any path."""
import contextlib
import os
import subprocess

import administrator
import paths
from ledger import Intent
from sandbox import HOME, OutsideSandbox, check_command, is_within
from world import NotNow, require

MISTAKE_CHANCE = 0.2
SOURCES = (paths.library_videos, paths.library_folders, paths.library_folders, paths.plain_videos, paths.source_folders,
           paths.mirror_paths)
TARGETS = (paths.library_directories, paths.library_directories, paths.library_videos, paths.inboxes,
           paths.plain_directories, paths.mirrors)
REMOVED = (paths.library_videos, paths.library_videos, paths.library_folders, paths.plain_videos)


def draw_path(scene, dice, kinds):
    return paths.any_path(scene, dice) if dice.chance(MISTAKE_CHANCE) else paths.pick(scene, dice, *kinds)


def files_within(scene, directory):
    return [path for path in scene.census.files if is_within(path, directory)]


def note_damage(scene, removed, written):
    """Account for V-Stack's own files among the trees that are removed, and the files that are written."""
    touched = {path for tree in removed for path in files_within(scene, tree) if path not in scene.census.videos}
    touched |= set(written)
    directories = {os.path.dirname(path) for path in touched}
    for disk in {node.disk for node in scene.census.nodes if node.path in directories}:
        scene.note_destroyed(disk, is_silent=True)
    data_directories = {setup.data for setup in [*scene.setups, *scene.last_setups.values()]}
    in_metadata = any(is_within(path, directory) for path in touched for directory in scene.census.metadata)
    if in_metadata or directories & data_directories:
        scene.note_metadata_loss(is_silent=True)


def use_tool(scene, dice, words, aims, removed=(), written=()):
    try:
        check_command(words)
    except OutsideSandbox:
        raise NotNow from None
    note_damage(scene, removed, written)
    intent = Intent([location for aim in aims for location in scene.census.locate_tree(aim)], is_by_hand=True)
    result = scene.run(words, interruption=administrator.signal_interruption(dice) if dice.chance(0.05) else None)
    scene.attempts[words[0]] += 1
    scene.successes[words[0]] += result.code == 0
    scene.host.sync()
    scene.observe(intent, result.was_interrupted)


def written_files(scene, source, target):
    """Return where a copy puts the files that are no videos. Only those can look like V-Stack's own."""
    own_files = [path for path in files_within(scene, source) if path not in scene.census.videos]
    overwritten = [target + path[len(source):] for path in files_within(scene, source)]
    return [target + path[len(source):] for path in own_files] + [
        path for path in overwritten if path in scene.census.files and path not in scene.census.videos]


def draw_transfer(scene, dice):
    """Return the two operands, and the path that the source gets."""
    administrator.ensure_mounted(scene, dice)
    source, operand = draw_path(scene, dice, SOURCES), draw_path(scene, dice, TARGETS)
    is_directory = operand in scene.census.directories
    return source, operand, os.path.normpath(f'{operand}/{os.path.basename(source)}') if is_directory else operand


def move(scene, dice):
    source, operand, target = draw_transfer(scene, dice)
    aims = [] if target == source else [target]
    use_tool(scene, dice, ['mv', source, operand], aims, [source], written_files(scene, source, target))


def copy(scene, dice):
    source, operand, target = draw_transfer(scene, dice)
    use_tool(scene, dice, ['cp', '-a', source, operand], [target], [], written_files(scene, source, target))


def overwrite_own_file(scene, dice):
    """The only copy of a video ends up under a name of a node or of the metadata."""
    administrator.ensure_mounted(scene, dice)
    source = f'{HOME}/stray.mkv'
    write_file(scene, source, scene.new_content(dice))
    target = dice.pick(dice.choice((paths.node_files, paths.metadata_files))(scene))
    if dice.chance(0.5):
        use_tool(scene, dice, ['mv', source, target], [target], [source], [target])
    else:
        use_tool(scene, dice, ['cp', source, target], [target], [], [target])
        use_tool(scene, dice, ['rm', '-f', source], [source], [source])


def synchronize(scene, dice):
    source, operand, target = draw_transfer(scene, dice)
    options = [option for option in ('--delete', '--inplace', '-X') if dice.chance(0.25)]
    if source in scene.census.directories and dice.chance(0.5):
        words, target = [source + '/', operand], operand
    else:
        words = [source, operand]
        target = target if source not in scene.census.directories else f'{operand}/{os.path.basename(source)}'
    use_tool(scene, dice, ['rsync', '-a', *options, *words], [target], [target] if '--delete' in options else [],
             written_files(scene, source, target))


def link(scene, dice):
    administrator.ensure_mounted(scene, dice)
    source, folder = dice.pick(paths.library_videos(scene)), dice.pick(paths.library_folders(scene))
    use_tool(scene, dice, ['ln', source, f'{folder}/link-{os.path.basename(source)}'], [])


def remove(scene, dice):
    """The user often tidies up the other copies of a file, too."""
    administrator.ensure_mounted(scene, dice)
    path = draw_path(scene, dice, REMOVED)
    twins = [twin for twin, content in sorted(scene.census.videos.items())
             if content == scene.census.videos.get(path) and twin != path and twin not in paths.mirror_paths(scene)]
    operands = [path] + (twins if dice.chance(0.6) else [])
    for operand in dice.sample(operands, len(operands)):
        use_tool(scene, dice, ['rm', '-rf', operand], [operand], [operand])


def write_file(scene, path, data, before_end=lambda: None):
    """The writer is a process of its own, because each child of this one would flush an open file."""
    scene.say(f'$ write {len(data)} bytes to {path}')
    check_command(['dd', path])
    intent = Intent(scene.census.locate_tree(path), is_by_hand=True)
    with scene.host.hurried(0.6):
        administrator.make_directory(os.path.dirname(path))
        writer = subprocess.Popen(['dd', 'of=' + path, 'bs=1M', 'status=none'], bufsize=0, stdin=subprocess.PIPE,
                                  stderr=subprocess.PIPE)
        with contextlib.suppress(BrokenPipeError):
            writer.stdin.write(data[:-100])
        before_end()
        for line in writer.communicate(data[-100:])[1].decode().splitlines():
            scene.say('    ' + line)
    scene.host.sync()
    scene.observe(intent)


def write(scene, dice):
    administrator.ensure_mounted(scene, dice)
    directory = paths.pick(scene, dice, paths.library_folders, paths.library_directories, paths.inboxes,
                           paths.plain_directories)
    folder = '/' + dice.choice(paths.FOLDER_NAMES) if dice.chance(0.25) else ''
    path = f'{directory}{folder}/{dice.choice(paths.FILE_NAMES)}'
    require(any(is_within(path, top) for top in ('/mnt', '/var/home')))
    write_file(scene, path, scene.new_content(dice))


def abandon_upload(scene, dice):
    """A video that is shorter than its container says waits in the inbox."""
    administrator.ensure_mounted(scene, dice)
    write_file(scene, f'{dice.pick(paths.inboxes(scene))}/cut.mkv', scene.settings.video[:40960])
