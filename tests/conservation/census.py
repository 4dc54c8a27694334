"""Lists what is where: the copies of each content, the nodes, the metadata directories and the mounted libraries."""
import contextlib
import glob
import json
import os
import re
import stat
import urllib.parse
from collections import namedtuple
from dataclasses import dataclass, field

import sandbox
from ledger import Location, Place

FUSE_TYPE = 'fuse.vstackfs'
STORE_ID = 'store.id'

Node = namedtuple('Node', 'path disk library uuid')  # `disk` is None for a bucket


@dataclass
class Mount:
    path: str
    data: str
    number: str  # the kernel's mount id
    status: dict
    library: str = None  # its uuid
    cluster_file: str = None
    is_listed: bool = False
    directories: dict = field(default_factory=dict)  # path below the root: inode

    def has_deletion_hold(self):
        return 'brake' in self.status or 'deletion_hold' in self.status.get('repair', {})

    def node_paths(self):
        """Return {id: directory or address of the bucket}."""
        paths = {node['id']: node.get('path', node.get('data')) for node in self.status.get('nodes', [])}
        paths.update({node['id']: node.get('data') for node in read_json(self.cluster_file).get('nodes', [])
                      if node['id'] in paths})
        return {name: short_address(path) for name, path in paths.items() if path}


def short_address(path):
    """A bucket has several spellings. Return s3://BUCKET/PREFIX."""
    found = re.match(r's3(?:\+https?://[^/]*/|://)([^? ]*)', path)
    return 's3://' + found[1].rstrip('/') if found else path


def read_json(path):
    with contextlib.suppress(OSError, ValueError, TypeError), open(path) as file:
        found = json.load(file)
        return found if isinstance(found, dict) else {}
    return {}


def has_content(path, data):
    with contextlib.suppress(OSError), open(path, 'rb') as file:
        return file.read() == data
    return False


def walk(root, top=''):
    """Yield (path below the root, stat) of a tree, the inbox first, because files move from there into the library."""
    names = sorted(os.listdir(f'{root}/{top}'), key=lambda name: (name != 'inbox', name))
    for name in names:
        path = os.path.join(top, name)
        with contextlib.suppress(FileNotFoundError, NotADirectoryError):
            found = os.lstat(f'{root}/{path}')
            yield path, found
            if stat.S_ISDIR(found.st_mode) and found.st_dev == os.stat(root).st_dev:
                yield from walk(root, path)


def read_node(view, path, disk):
    """See docs/FORMAT.md, "Header blocks"."""
    with open(f'{view}/{STORE_ID}', 'rb') as file:
        block = file.read(44)
    return Node(path, disk, block[12:28].hex(), block[28:44].hex()) if block.startswith(b'VSID') else None


def bucket_nodes(bucket):
    for path in sorted(glob.glob(f'{bucket.path}/*{STORE_ID}')) if bucket else []:
        with open(path, errors='replace') as file:
            uuids = re.search(r'cluster (\S+)\nstore (\S+)', file.read())
        prefix = os.path.dirname(urllib.parse.unquote(os.path.basename(path)))
        yield Node(f's3://{os.path.basename(bucket.path)}/{prefix}', None, uuids[1].replace('-', ''), uuids[2])


class Census:
    """One look at the machine. Paths are absolute, except in Places and Locations."""

    def __init__(self, host, contents, known_places, library_by_mount_id):
        """A file counts as a copy if it is among the known places, or else if it can be read whole."""
        self.host, self.contents, self.known_places = host, contents, known_places
        self.listings = {}  # store: Places
        self.files, self.directories = {}, {}  # path: store
        self.videos = {}  # path: content
        self.nodes = list(bucket_nodes(host.bucket))
        self.metadata = {}  # directory: disk
        self.mounts = []
        for disk in host.plugged():
            self.list_disk(disk)
        for path, kind, source, number in sandbox.mounts():
            if kind == FUSE_TYPE:
                self.list_mount(Mount(path, source, number, read_json(path + '/.vstack/status')), library_by_mount_id)

    def list_tree(self, store, root, view):
        """Return its Places, and {path: inode} of its directories."""
        places, directories = set(), {'': os.stat(view).st_ino}
        self.directories[root] = store
        for path, found in walk(view):
            if stat.S_ISDIR(found.st_mode):
                self.directories[f'{root}/{path}'], directories[path] = store, found.st_ino
                continue
            self.files[f'{root}/{path}'] = store
            place, data = Place(found.st_size, store, path), self.contents.get(found.st_size)
            if data and (place in self.known_places or has_content(f'{view}/{path}', data)):
                places.add(place)
                self.videos[f'{root}/{path}'] = place.content
        return places, directories

    def list_disk(self, disk):
        self.listings[disk.name], directories = self.list_tree(disk.name, disk.path, disk.view)
        for path in directories:
            directory = f'{disk.path}/{path}'.rstrip('/')
            with contextlib.suppress(OSError):
                if node := read_node(f'{disk.view}/{path}', directory, disk.name):
                    self.nodes.append(node)
            if os.path.join(path, 'namespace') in directories:
                self.metadata[directory] = disk.name

    def list_mount(self, mount, library_by_mount_id):
        mount.cluster_file = mount.status.get('cluster')
        uuids = [node.library for node in self.nodes if node.path in mount.node_paths().values()]
        mount.library = library_by_mount_id.get(mount.number) or max(uuids, key=uuids.count, default=None)
        if not mount.library:
            return
        self.mounts.append(mount)
        with contextlib.suppress(OSError):
            places, mount.directories = self.list_tree(mount.library, mount.path, mount.path)
            self.listings.setdefault(mount.library, set()).update(places)
            mount.is_listed = True

    # ---- questions ----

    def roots(self):
        """Return {mount point: store}."""
        roots = {disk.path: disk.name for disk in self.host.plugged()}
        return roots | {mount.path: mount.library for mount in self.mounts}

    def locate(self, path):
        """Return the Location of a path, or None if it is on no disk and in no library."""
        path, roots = os.path.normpath(os.path.join(sandbox.HOME, path)), self.roots()
        root = max((root for root in roots if sandbox.is_within(path, root)), key=len, default=None)
        return root and Location(roots[root], path[len(root) + 1:])

    def locate_tree(self, path):
        """Return the Locations of a path, and of what is mounted below it."""
        below = [Location(store, '') for root, store in self.roots().items() if sandbox.is_within(root, path)]
        return below + [location for location in [self.locate(path)] if location]

    def mount_of(self, path):
        return max((mount for mount in self.mounts if sandbox.is_within(path, mount.path)),
                   key=lambda mount: len(mount.path), default=None)

    def nodes_of(self, library):
        return [node for node in self.nodes if node.library == library]
