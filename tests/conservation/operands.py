"""Draws the options and operands of a command: mostly what a user would mean, and sometimes any path.

A placeholder without a role gets any path, so a new command is covered as it is. A role makes it succeed more often.
"""
import contextlib
import os
import re

import paths
from catalog import Call
from sandbox import KEYS

MISTAKE_CHANCE = 0.12  # of each path
OPTION_CHANCE = 0.06  # of each option that the example lacks
BUCKET = 's3://films/'
ALL_KEYS = (KEYS + '/old.key', KEYS + '/new.key')
SCHEMES = ('auto', 'replicate:3', 'rs:2+2', 'rs:3+2', 'rs:3+1', 'rs:4+1', 'replicate:1@bucket', 'rs:3+2@disk')


def one_of(*words):
    return lambda scene, dice: dice.choice(words)


def path_of(*kinds):
    return lambda scene, dice: paths.pick(scene, dice, *kinds)


def main_nodes(scene):
    """Return {id: path} of the main library, as `status` last listed them."""
    libraries = [store for store, setup in scene.last_setups.items() if setup.data == scene.main.data]
    return scene.member_paths[libraries[-1]] if libraries else {}


def node_id(*states):
    def draw(scene, dice):
        nodes = [node for mount in scene.census.mounts[:1] for node in mount.status.get('nodes', [])]
        fitting = [node for node in nodes if node['state'] in states or not states]
        return dice.pick([node['id'] for node in fitting or nodes] or ['n1'])
    return draw


def all_nodes(scene, dice):
    """The nodes of the main library, or the disks that they are on."""
    nodes = [path for path in main_nodes(scene).values() if path.startswith(BUCKET) or path in paths.nodes(scene)]
    if dice.chance(0.3):
        nodes = [path.removesuffix('/.node') for path in nodes]
    return nodes or [paths.any_path(scene, dice)]


def new_node(scene, dice):
    if dice.chance(0.2):
        return BUCKET + dice.choice(('home', 'more'))
    if dice.chance(0.15):  # where the user has meant to mount the new disk
        return dice.choice(('/mnt', '/mnt/card', scene.main.mountpoint)) + '/new-disk'
    return paths.pick(scene, dice, paths.spare_disks)


def import_sources(scene, dice):
    return paths.pick(scene, dice, paths.source_folders, paths.source_folders, paths.mirrors)


def original(scene, dice):
    """The file or folder that was copied to the operand of `safe` is found by its name."""
    return paths.pick(scene, dice, paths.plain_videos, paths.source_folders)


def new_file(suffix):
    return lambda scene, dice: f'{dice.choice(("/mnt/card", "/var/home"))}/{dice.randrange(4)}{suffix}'


def metadata_directory(scene, dice):
    return scene.main.data + (f'/metas/{dice.randint(1, 3)}' if scene.main.is_cluster else '/meta')


def redundancy_settings(scene, dice):
    return dice.choice((['cold=' + dice.choice(SCHEMES)], ['cold=rs:3+1', 'single_parity=yes'],
                        ['hot=rs:3+2@disk', 'cold=replicate:1@bucket'], ['hot_above=1', 'cold_at=0']))


def inbox_name(scene, dice):
    names = [path.partition('/inbox/')[2] for path in scene.census.files if '/inbox/' in path]
    return dice.pick([name for name in names if name != '.ignore'] or paths.FILE_NAMES)


# The keys are "COMMAND OPTION", "COMMAND PLACEHOLDER", an option, or a placeholder; the first that matches is used.
# A role returns a word, or a list for an operand or option that is repeated.
ROLES = {
    'import SOURCE': import_sources,
    'import DEST': path_of(paths.mount_points, paths.library_folders),
    'export SOURCE': path_of(paths.library_folders, paths.library_directories),
    'export DISK': path_of(paths.plain_directories, paths.spare_disks, paths.mirrors, paths.mirror_paths),
    'mirror SOURCE': lambda scene, dice: scene.main.mountpoint,
    'mirror DEST': path_of(paths.mirrors),
    'mirror --keep': one_of('12m', '6m', '1d', '90d'),
    'node add DIR': new_node,
    'node replace DIR': new_node,
    'node replace ID': node_id('down'),
    'node remove ID': node_id('down', 'draining', 'drained'),
    'node drain ID': node_id('up'),
    'node use ID': node_id('draining', 'readonly'),
    'trash restore PATH': path_of(paths.deleted_paths),
    'trash policy DIR': path_of(paths.library_folders),
    'redundancy config KEY=VALUE': redundancy_settings,
    'folder DIR': path_of(paths.library_folders),
    'folder KEY=VALUE': one_of('limit=1T', 'limit=none', 'disks=home', 'scheme=replicate:3'),
    'prices KEY=VALUE': one_of('month_gb=0.02'),
    'backup FILE': new_file('.backup'),
    'restore FILE': path_of(paths.backups),
    'restore --disk': path_of(paths.nodes),
    'wait FILE': path_of(paths.library_videos),
    'inbox publish NAME': inbox_name,
    'inbox cancel NAME': inbox_name,
    'maintenance NAME': node_id(),
    'mount SOURCE': lambda scene, dice: [],
    'salvage DIR': lambda scene, dice: [],
    'recover NAME': lambda scene, dice: [],
    'key remove --key-file': one_of(ALL_KEYS[1], ALL_KEYS[1], ALL_KEYS[0]),
    'cluster init DIR': one_of('/var/home/ca'),
    'cluster member DIR': one_of('/var/home/ca'),
    'cluster member NAME': one_of('client/laptop'),
    'web-cert DIR': one_of('/etc/vstack/web'),
    'bench DIR': path_of(paths.library_directories),
    'bench TEST': one_of('write', 'read'),
    'bench --size': one_of('2M'),
    'info PATH': path_of(paths.library_videos, paths.library_paths),
    'drill --seconds': one_of('3'),
    'drill ID=FAULT': one_of('n1=dead', 'n2=wrong'),
    'drill VIDEO': lambda scene, dice: [],
    'vstack-node --data': path_of(paths.spare_disks, paths.nodes),
    'vstack-meta --data': path_of(paths.spare_disks, paths.metadata),
    '--data': lambda scene, dice: scene.main.data,
    '--dir': lambda scene, dice: scene.main.data if scene.main.is_cluster else '/var/lib/cluster',
    '--cluster': lambda scene, dice: scene.main.data + '/cluster.json',
    '--into': metadata_directory,
    '--disk': all_nodes,
    '--from': all_nodes,
    '--backup': path_of(paths.backups),
    '--original': original,
    '--key-file': lambda scene, dice: scene.keys[-1],
    '--new-key-file': one_of(ALL_KEYS[1]),
    '--web-users': one_of('/etc/vstack/web-users'),
    '--cache-dir': path_of(paths.plain_directories, paths.spare_disks),
    '--since': one_of('10s', '1m', '5m', '2h', '3d'),
    '--minutes': one_of('0.01'),
    '--role': one_of('watch'),
    '-o': one_of('ro', 'noatime', 'taken=replace', 'taken=refuse', 'commit=1', 'cache=64M'),
    'MOUNT': path_of(paths.mount_points),
    'MOUNT|DATA': path_of(paths.mount_points, paths.metadata),
    'MOUNTPOINT': path_of(paths.free_mount_points),
    'PATH': path_of(paths.library_directories, paths.library_paths),
    'FILE|DIR': path_of(paths.library_paths),
    'VIDEO': path_of(paths.library_videos),
    'SIZE|DIR|MOUNT': path_of(paths.mount_points, paths.disks),
    'ID': node_id(),
    'SCHEME': one_of(*SCHEMES),
    'POLICY': one_of('hold', 'hold', 'hold', 'auto', 'no-hold', 'off', 'inherit'),
    'days=N': one_of('days=0', 'days=1', 'days=30', 'days=365'),
    'SLOT': one_of('1', '1', '2'),
    'TIME': one_of('1h', '3d', '90d'),
    'SIZE': one_of('64M', '1G', '2T'),
    'SECONDS': one_of('2', '30'),
    'PERCENT': one_of('1', '20'),
    'N': one_of('1', '1', '2', '3'),
    'NAME': one_of('anna'),
    'ROLE': one_of('upload'),
    'USER': one_of('nobody'),
    'COMMAND': one_of('status'),
    'SUBCOMMAND': lambda scene, dice: [],
    'PROFILE|clear': one_of('clear'),
    'FROM-TO': one_of('always'),
    'HOST': one_of('127.0.0.1'),
    'HOST:PORT': one_of('127.0.0.1:0'),
    'URL': one_of('http://127.0.0.1:9'),
}


def draw(scene, dice, command, placeholder, option=None, is_careful=False):
    """Return the words for one operand, or the values of one option."""
    keys = (f'{command.name} {option or placeholder}', option, placeholder)
    role = next((ROLES[key] for key in keys if key in ROLES), paths.any_path)
    words = role(scene, dice)
    words = list(words) if isinstance(words, list) else [words]
    is_mistaken = dice.chance(MISTAKE_CHANCE) and not is_careful
    if is_mistaken and words and words[-1].startswith('/') and not words[-1].startswith(KEYS):
        words[-1] = nearby(scene, dice, words[-1]) if dice.chance(0.3) else paths.any_path(scene, dice)
    return words


def nearby(scene, dice, path):
    children = [child for child in scene.census.directories if os.path.dirname(child) == path]
    return dice.pick(children + [os.path.dirname(path)] * (path.count('/') > 2) or [path])


def needed_options(scene, dice, call):
    """Return the options without which a command could not work in this world."""
    needed = []
    if len(scene.census.mounts) > 1 and not any(map(scene.census.mount_of, call.operands)):
        needed.append('--mount')
    if scene.main.is_encrypted and call.name not in ('bench', 'web', 'mirror') or call.has('--encrypt'):
        needed.append('--key-file')
    if scene.main.is_cluster or call.name in ('up', 'down'):
        needed += ['--dir'] + (['--cluster'] if call.name in ('mount', 'maintenance') else [])
    return [option for option in needed if option in call.command.options and dice.chance(0.95)]


def complete(scene, dice, call):
    """Add what a user would know that the command needs."""
    for option in needed_options(scene, dice, call):
        if not call.has(option):
            call.options += [(option, value) for value in
                             draw(scene, dice, call.command, call.command.options[option], option, is_careful=True)]
    if any(word.startswith(BUCKET) for word in call.words()):
        call.options = [pair for pair in call.options if pair[0] not in ('--endpoint', '--credentials')]
        call.options += scene.host.bucket_options()
    return call


def relate_operands(scene, dice, call):
    """The user swaps two operands, or gives a folder the same name on the other side."""
    source, target = (scene.census.locate(path) if path.startswith('/') else None for path in call.operands)
    if dice.chance(0.03):
        call.operands.reverse()
    elif source and target and source.store != target.store and call.name != 'mirror' and dice.chance(0.4):
        root = call.operands[1].removesuffix(target.path).rstrip('/')
        call.operands[1] = f'{root}/{source.path}'.rstrip('/')
        with contextlib.suppress(OSError):
            os.makedirs(call.operands[1], exist_ok=True)


def is_required(call, operand):
    """Only with --verify does `mirror` work without its SOURCE."""
    return not operand.is_optional or call.name == 'mirror' and not call.has('--verify')


def draw_call(scene, dice, command, wanted_options=()):
    """With wanted options, as from a page of the manual, the user copies no example."""
    names = [name for name in wanted_options if name in command.options]
    if not wanted_options:
        unwanted = ['--dry-run'] * dice.chance(0.7) + ['--cluster'] * (not scene.main.is_cluster)
        names = [name for name in dice.choice(command.examples) if name not in unwanted]
    chance = min(OPTION_CHANCE, 0.4 / max(len(command.options), 1))
    names += [name for name in command.options if dice.chance(chance) and name not in names]
    call = Call(command)
    for name in names:
        placeholder = command.options[name]
        values = draw(scene, dice, command, placeholder, name) if placeholder else [None]
        call.options += [(name, value) for value in values]
    for operand in command.operands:
        if is_required(call, operand) or dice.chance(0.85):
            call.operands += draw(scene, dice, command, operand.placeholder)
    if len(call.operands) == 2:
        relate_operands(scene, dice, call)
    return complete(scene, dice, call)


def fill_in(scene, dice, call):
    """Replace the placeholders in a command that a message has advised, and add the operands that it left out."""
    def is_placeholder(word):
        return word is not None and re.fullmatch(r'(s3://)?[A-Z][A-Z/]+', word)

    command = call.command
    options = [pair for pair in call.options if not is_placeholder(pair[1])]
    for name in (name for name, value in call.options if is_placeholder(value)):
        options += [(name, value) for value in draw(scene, dice, command, command.options[name], name, is_careful=True)]
    operands = [word for word in call.operands if not is_placeholder(word)]
    has_placeholder = len(operands) < len(call.operands)
    wanted = [operand for operand in command.operands if has_placeholder or is_required(call, operand)]
    for operand in wanted[len(operands):]:
        operands += draw(scene, dice, command, operand.placeholder, is_careful=True)
    return complete(scene, dice, Call(command, options, operands))
