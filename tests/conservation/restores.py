"""Restores whose result is checked. They need a certain layout, so only fixed sequences use them."""
import os
import subprocess
from pathlib import Path

import accidents
import administrator
import file_tools
from administrator import call_of, execute
from census import has_content, walk
from host import Interruption
from layouts import must
from ledger import MIRROR_STATE
from machine import DAY_S, Violation
from sandbox import OLD_PROGRAMS
from scene import Setup

MIRROR = '/mnt/usb'
EXIT_DAMAGED = 3


def update_mirror(scene):
    """Return {path below the mirror: bytes} of its copies."""
    must(scene, call_of(scene, 'mirror', scene.main.mountpoint, MIRROR, options=[('--plain', None)]))
    return {place.path: scene.contents[place.content] for place in sorted(scene.census.listings['usb'])
            if MIRROR_STATE not in place.path}


def mirror_state(mirror):
    """Each change of a name, a content or an attribute shows in a ctime."""
    return {path: (found.st_ino, found.st_ctime_ns) for path, found in [('', os.stat(mirror)), *walk(mirror)]}


def unreadable(library, copies):
    return [path for path, data in copies.items() if not has_content(f'{library}/{path}', data)]


def check_restore(scene, dice, library, intact, rotten=None, options=(), mirror=MIRROR):
    """The restore is killed, and then runs twice."""
    before = mirror_state(mirror)
    call = call_of(scene, 'mirror', mirror, library, options=[('--restore', None), *options])
    execute(scene, call, Interruption(administrator.delay_of(dice), 'SIGKILL', subprocess.Popen.kill))
    for _ in range(2):
        result = execute(scene, call, is_patient=True)
        if result.code != (EXIT_DAMAGED if rotten else 0) or rotten and rotten not in result.output:
            raise Violation('a restore reports a wrong result', result.output)
        if missed := unreadable(library, intact):
            raise Violation('a restore missed an intact copy', missed)
    if mirror_state(mirror) != before:
        raise Violation('a restore changed the mirror', mirror)
    scene.backlog.clear()


def restore_into_scratch(scene, dice):
    """One copy is rotten. The library is empty at first, and then has half of the files."""
    copies, scratch = update_mirror(scene), Setup('/mnt/scratch', '/var/lib/scratch')
    rotten = dice.pick(copies)
    file, data = Path(MIRROR, rotten), copies.pop(rotten)
    old = file.stat()
    file.write_bytes(data[:-512] + bytes(512))
    os.utime(file, ns=(old.st_atime_ns, old.st_mtime_ns))
    os.makedirs(scratch.mountpoint)
    must(scene, administrator.start_call(scene, scratch, is_new=True))
    check_restore(scene, dice, scratch.mountpoint, copies, rotten)
    scene.run_patiently(['rm', *(f'{scratch.mountpoint}/{path}' for path in list(copies)[::2])])
    check_restore(scene, dice, scratch.mountpoint, copies, rotten)
    administrator.stop(scene, scratch)
    execute(scene, call_of(scene, 'mirror', scene.main.mountpoint, MIRROR, options=[('--verify', None)]),
            is_patient=True)
    if unreadable(MIRROR, update_mirror(scene)):
        raise Violation('the real library did not replace a rotten copy', rotten)


def repair_three_disks(scene, dice):
    """Three disks die and are replaced."""
    copies, library = update_mirror(scene), scene.main.mountpoint
    nodes = dice.sample(sorted(scene.mount_of(scene.main).node_paths().items()), 3)
    administrator.shut_down(scene)
    for _, path in nodes:
        disk = scene.host.disk(scene.disk_name_of(path))
        accidents.swap_image(scene, disk, '.blank')
        accidents.plug(scene, disk)
    administrator.boot(scene)
    for node, path in nodes:
        must(scene, call_of(scene, 'node replace', node, path, options=[('--give-up-files', None)]))
    if not unreadable(library, copies):
        raise Violation('the test is broken', 'no file is damaged')
    check_restore(scene, dice, library, copies, options=[('--damaged', None)])
    update_mirror(scene)


def restore_old_mirror(scene, dice):
    """An earlier release has mirrored another library, and has kept a deleted file for 60 of 365 days."""
    def run_old(*words):
        result = scene.run_patiently([OLD_PROGRAMS + '/vstackfs', *words])
        if result.code != 0:
            raise Violation('the earlier release fails', result.output)

    library, mirror = '/mnt/old', MIRROR + '-old'
    copies = {f'old{number}.bin': scene.new_content(dice) for number in range(4)}
    os.mkdir(library)
    scene.host.add_disk(os.path.basename(mirror))
    run_old('--data', '/var/lib/old', library)
    for path, data in copies.items():
        Path(library, path).write_bytes(data)
    run_old('mirror', '--keep', '365d', library, mirror)
    Path(library, copies.popitem()[0]).unlink()
    run_old('mirror', '--keep', '365d', library, mirror)
    run_old('umount', library)
    administrator.pass_days(scene, 60)
    check_restore(scene, dice, scene.main.mountpoint, copies, mirror=mirror)


def recover_histories(scene, dice):
    """Each round restores an older backup, writes under a wrong clock, and recovers, with the metadata or without."""
    library, data, written = scene.main.mountpoint, ('--data', scene.main.data), {}

    def write():
        name, content = f'history-{len(written)}.bin', scene.new_content(dice)
        accidents.set_clock_error(scene, dice.choice((-3650, -365, -1, 0, 10, 365)) * DAY_S)
        file_tools.write_file(scene, f'{library}/{name}', content)
        written[name] = content

    for number in range(3):
        backup = f'/mnt/card/history-{number}.backup'
        must(scene, call_of(scene, 'backup', backup, options=[('--mount', library)]))
        write()
        administrator.shut_down(scene)
        must(scene, call_of(scene, 'restore', backup, options=[data, ('--set-aside', None)]))
        administrator.boot(scene)
        write()
        administrator.shut_down(scene)
        if number == 1:
            scene.run_patiently(['mv', scene.main.data + '/meta', scene.main.data + '/meta.lost'])
        must(scene, call_of(scene, 'recover', options=[data, ('--yes', None)]))
        administrator.boot(scene)
        if missed := unreadable(library, written):
            raise Violation('recover dropped a file of one history', missed)
    accidents.set_clock_error(scene, 0)
    scene.backlog.clear()
