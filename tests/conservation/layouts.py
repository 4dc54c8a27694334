"""The machines that a run can begin with. Each has a library in use, a backup, a policy and a memory card."""
import json
import os
import shutil

import administrator
import operands
import paths
from administrator import call_of
from disk import run
from ledger import DAY_S
from machine import Violation
from scene import Setup

LAYOUTS = {'disks': 4, 'migrated': 2, 'one-disk': 1, 'cluster': 2, 'disks-and-bucket': 1, 'bucket': 1, 'offsite': 1}
MOUNTPOINT, DATA, CLUSTER = '/mnt/videos', '/var/lib/vstack', '/var/lib/cluster'
ENCRYPTION_CHANCE = 0.15
MIRROR_CHANCE = 0.65  # A mirror hides the losses of the library.
NO_TRASH_CHANCE = 0.08  # as after an upgrade


def must(scene, call):
    result = administrator.execute(scene, call, is_patient=True)
    if result.code != 0:
        raise Violation('the first steps of the manual fail', result.output)


def create_cluster(scene, dice, disks):
    """`up` puts all nodes into one directory, so they are moved to their disks."""
    options = [('--dir', CLUSTER), ('--nodes', str(len(disks))), ('--metas', dice.choice('13'))]
    must(scene, call_of(scene, 'up', options=options))
    must(scene, call_of(scene, 'down', options=options[:1]))
    with open(CLUSTER + '/cluster.json') as file:
        members = json.load(file)
    for node, disk in zip(members['nodes'], disks):
        run('cp', '-a', node['data'] + '/.', disk)
        shutil.rmtree(node['data'])
        node['data'] = disk
    with open(CLUSTER + '/cluster.json', 'w') as file:
        json.dump(members, file)
    scene.host.sync()


def create_libraries(scene, dice, layout):
    count = {'one-disk': 0, 'bucket': 0, 'cluster': dice.choice((4, 5))}.get(layout, dice.choice((5, 5, 6)))
    disks = [scene.host.add_disk(f'disk{number + 1}').path for number in range(count + 2)][:count]
    scene.setups = [Setup(MOUNTPOINT, DATA, disks, is_encrypted=dice.chance(ENCRYPTION_CHANCE))]
    if layout == 'cluster':
        create_cluster(scene, dice, disks)
        scene.main.data, scene.main.disks, scene.main.is_cluster = CLUSTER, [], True
    elif layout == 'migrated':
        scene.main.disks = [disk + '/.node' for disk in disks]
    elif layout in ('bucket', 'disks-and-bucket'):
        scene.main.disks.append(operands.BUCKET + 'home')
    elif layout == 'offsite':
        scene.setups.append(Setup('/mnt/offsite', DATA + '-offsite', [operands.BUCKET + 'offsite']))
    for setup in scene.setups:
        for directory in [setup.mountpoint, *(disk for disk in setup.disks if disk.startswith('/'))]:
            os.makedirs(directory, exist_ok=True)
        must(scene, administrator.start_call(scene, setup, is_new=True))


def create(scene, dice, layout):
    scene.say(f'# the layout is "{layout}"')
    for path in operands.ALL_KEYS:
        with open(os.open(path, os.O_WRONLY | os.O_CREAT, 0o600), 'w') as key:
            key.write('the passphrase in ' + path)
    scene.keys = list(reversed(operands.ALL_KEYS))
    scene.host.add_disk('usb')
    scene.host.add_disk('card')
    create_libraries(scene, dice, layout)
    folders = [MOUNTPOINT + '/family', MOUNTPOINT + '/archive', MOUNTPOINT + '/2019', '/mnt/card/Wedding']
    folders += ['/mnt/disk1/family', '/mnt/disk2/2019'] if layout == 'migrated' else []
    for folder in folders:
        os.mkdir(folder)
        for name in dice.sample(paths.FILE_NAMES, 2):
            with open(f'{folder}/{name}', 'wb') as file:
                scene.say(f'$ write {file.write(scene.new_content(dice))} bytes to {file.name}')
    scene.observe()
    if dice.chance(NO_TRASH_CHANCE):
        must(scene, call_of(scene, 'trash config', 'days=0', options=[('--mount', MOUNTPOINT)]))
    administrator.execute(scene, call_of(scene, 'trash policy', MOUNTPOINT + '/archive', 'hold'), is_patient=True)
    if layout == 'offsite' or dice.chance(MIRROR_CHANCE):
        destination = '/mnt/offsite' if layout == 'offsite' else '/mnt/usb'
        scene.nightly_calls = [call_of(scene, 'mirror', MOUNTPOINT, destination)]
        consent = [('--plain', None)] if scene.main.is_encrypted else []
        must(scene, call_of(scene, 'mirror', MOUNTPOINT, destination, options=consent))
    must(scene, call_of(scene, 'backup', '/mnt/card/first.backup', options=[('--mount', MOUNTPOINT)]))
    scene.host.sync()
    scene.host.set_clocks(2 * DAY_S)
    scene.observe()
    scene.recent_paths.clear()
    scene.backlog.clear()
