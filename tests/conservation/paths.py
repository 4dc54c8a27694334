"""The paths of the world, by their role. Each function takes the scene and returns a list."""
import os

from ledger import MIRROR_STATE
from sandbox import HOME, is_within

FOLDER_NAMES = ('family', 'Wedding', 'archive', '2019')
FILE_NAMES = ('a.mkv', 'b.mkv', 'c.bin', 'd.bin', 'e.jpg')
RECENT_CHANCE = 0.6


def is_plain(scene, path):
    return not scene.census.mount_of(path)


def is_user_directory(scene, path):
    """It is no part of V-Stack's own files."""
    is_own = any(is_within(path, directory) for directory in scene.census.metadata) or is_within(path, '/var/lib')
    return not is_own and os.path.basename(path) not in ('lost+found', '.node') and MIRROR_STATE not in path


def mount_points(scene):
    return [mount.path for mount in scene.census.mounts] or [scene.main.mountpoint]


def free_mount_points(scene):
    return [setup.mountpoint for setup in scene.setups if not scene.mount_of(setup)] or ['/mnt/second']


def inboxes(scene):
    return [path + '/inbox' for path in mount_points(scene)]


def library_folders(scene):
    return [path for path in scene.census.directories
            if not is_plain(scene, path) and path not in mount_points(scene) + inboxes(scene)]


def library_directories(scene):
    return library_folders(scene) + mount_points(scene)


def library_videos(scene):
    return [path for path in scene.census.videos if not is_plain(scene, path)]


def library_paths(scene):
    return library_videos(scene) + library_directories(scene)


def deleted_paths(scene):
    """Files that a library has had, and their folders."""
    gone = scene.seen_paths - set(scene.census.files)
    return sorted(gone | {os.path.dirname(path) for path in gone})


def snapshots(scene):
    return [path + '/.vstack/snapshots/now/.' for path in mount_points(scene)]


def plain_videos(scene):
    return [path for path in scene.census.videos if is_plain(scene, path)]


def mirrors(scene):
    return [call.operands[-1] for call in scene.nightly_calls] or ['/mnt/usb']


def mirror_paths(scene):
    return [path for path in [*scene.census.directories, *scene.census.videos]
            if any(is_within(path, mirror) for mirror in mirrors(scene))]


def source_folders(scene):
    """Directories outside the libraries and the mirrors that have videos."""
    videos = set(plain_videos(scene)) - set(mirror_paths(scene))
    folders = {os.path.dirname(path) for path in videos}
    return sorted(folders | {disk for disk in disks(scene) if any(is_within(folder, disk) for folder in folders)})


def plain_directories(scene):
    return [HOME] + [path for path in scene.census.directories
                     if is_within(path, '/mnt/card') and is_user_directory(scene, path)]


def disks(scene):
    """Their mount points, whether they are mounted or not."""
    return [disk.path for disk in scene.host.disks[2:]]


def spare_disks(scene):
    used = {node.disk for node in scene.census.nodes}
    return [disk.path for disk in scene.host.plugged() if disk.name.startswith('disk') and disk.name not in used]


def nodes(scene):
    return [node.path for node in scene.census.nodes if node.disk]


def node_files(scene):
    return [path for path in scene.census.files if os.path.dirname(path) in nodes(scene)]


def metadata(scene):
    return [setup.data for setup in scene.setups] + list(scene.census.metadata)


def metadata_files(scene):
    return [path for path in scene.census.files if any(is_within(path, top) for top in scene.census.metadata)]


def backups(scene):
    return [path for path in scene.census.files if path.endswith('.backup')]


def everything(scene):
    return [*scene.census.files, *scene.census.directories]


# The weights make each kind of path likely, however many files the nodes and the metadata have.
KINDS = {library_videos: 3, library_folders: 4, mount_points: 3, inboxes: 1, deleted_paths: 1, snapshots: 1,
         plain_videos: 1, source_folders: 2, mirrors: 3, mirror_paths: 3, disks: 3, nodes: 2, node_files: 1,
         metadata: 1, backups: 0.5, everything: 1}


def pick(scene, dice, *kinds):
    """Return a path of one of the kinds, or any path if there is none."""
    found = [paths for paths in (kind(scene) for kind in kinds) if paths]
    if not found:
        return any_path(scene, dice)
    candidates = dice.choice(found)
    recent = [path for path in candidates if is_recent(scene, path)]
    return dice.pick(recent if dice.chance(RECENT_CHANCE) and recent else candidates)


def is_recent(scene, path):
    """People stay with a file or folder for a while, and a loss needs several steps on the same one."""
    return any(path in (recent, os.path.dirname(recent)) or os.path.dirname(path) == recent
               for recent in scene.recent_paths)


def any_path(scene, dice):
    kind = dice.choices(list(KINDS), list(KINDS.values()))[0]
    path = dice.pick(kind(scene) or everything(scene))
    is_new_name = dice.chance(0.1) and path not in scene.census.files
    return f'{path}/{dice.choice(FOLDER_NAMES)}' if is_new_name else path
