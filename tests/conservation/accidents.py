"""What happens to the administrator: dead, absent, full and old disks, power cuts, kills and wrong clocks."""
import os
import shutil
import subprocess
from collections import namedtuple

import administrator
import file_tools
import paths
import sandbox
from disk import copy_image
from host import Interruption
from ledger import DAY_S, Intent, Location
from world import require

OldCopy = namedtuple('OldCopy', 'name disk directory')  # the directory is None for a whole disk
OVER_BUDGET_CHANCE = 0.1


def removable_disks(scene):
    return [disk for disk in scene.host.disks[2:] if disk.is_plugged]


def pick_disk(scene, dice):
    """Mostly one with a node."""
    with_nodes = [disk for disk in removable_disks(scene) if any(node.disk == disk.name for node in scene.census.nodes)]
    return dice.pick(with_nodes if with_nodes and dice.chance(0.75) else removable_disks(scene), key=lambda d: d.name)


def lose_files(scene, location):
    """The user's files on a destroyed disk are not V-Stack's loss."""
    scene.ledger.drop_claims(lambda claim: claim.store == location.store)
    scene.observe(Intent([location], is_final=True))


def may_destroy(scene, dice, disk):
    has_nodes = any(node.disk == disk.name for node in scene.census.nodes)
    return not has_nodes or scene.budget() > 0 or dice.chance(OVER_BUDGET_CHANCE)


def has_metadata(scene, directory):
    return any(sandbox.is_within(path, directory) for path in [*scene.census.metadata, scene.main.data])


def stop_machine(scene, dice):
    if dice.chance(0.6):
        administrator.shut_down(scene)
    else:
        scene.await_log()
        scene.say('# the power fails')
        scene.host.cut_power()
        scene.observe()


def swap_image(scene, disk, suffix):
    """Put another image into a disk's place. The disk is absent afterwards."""
    scene.note_destroyed(disk.name)
    if has_metadata(scene, disk.path):
        scene.note_metadata_loss(is_silent=bool(scene.host.pids()))
    if disk.is_plugged:
        disk.unplug()
    copy_image(disk.image + suffix, disk.image)
    disk.is_full = suffix != '.blank'  # Its old image may have been full.
    lose_files(scene, Location(disk.name, ''))


def plug(scene, disk):
    disk.plug()
    disk.free()
    if disk is scene.host.system:
        scene.host.install_system()
    scene.observe()


# ---- disks ----

def unplug_disk(scene, dice):
    disk = pick_disk(scene, dice)
    scene.say(f'# {disk.path} is unplugged')
    disk.unplug()
    scene.host.pause(4)
    scene.observe()


def return_disks(scene, dice=None):
    """Also end an outage of the bucket, and free the disks that another program has filled."""
    scene.say('# all disks are back, and have space')
    scene.host.set_bucket_down(False)
    for disk in scene.host.disks:
        if not disk.is_plugged:
            disk.plug()
        disk.free()
    if dice:
        scene.host.pause(12)
    scene.observe()


def destroy_disk(scene, dice):
    """An empty disk may take its place."""
    disk = pick_disk(scene, dice)
    require(may_destroy(scene, dice, disk))
    is_replaced = dice.chance(0.5)
    scene.say(f'# {disk.path} dies' + (', and an empty disk is mounted there' if is_replaced else ''))
    swap_image(scene, disk, '.blank')
    scene.host.pause(20)
    if is_replaced:
        disk.plug()
    scene.observe()


def mount_disk_late(scene, dice):
    """A node is replaced before its new disk is mounted, so that this disk hides it."""
    mount = scene.mount_of(scene.main)
    require(mount)
    nodes = {path: node for node, path in mount.node_paths().items()}
    disk = dice.pick((disk for disk in removable_disks(scene) if disk.path in nodes), key=lambda disk: disk.name)
    require(may_destroy(scene, dice, disk))
    scene.say(f'# {disk.path} dies')
    swap_image(scene, disk, '.blank')
    scene.host.pause(20)
    scene.run_patiently(['rm', '-f', scene.main.data + '/mount-points'])  # With this record, it would be refused.
    replacement = administrator.call_of(scene, 'node replace', nodes[disk.path], disk.path, options=[('--wait', None)])
    administrator.execute(scene, replacement, is_patient=True)
    scene.say(f'# an empty disk is mounted at {disk.path}')
    plug(scene, disk)


def destroy_system_disk(scene, dice):
    require(may_destroy(scene, dice, scene.host.system))
    stop_machine(scene, dice)
    scene.say('# the system disk dies, and the system is installed again')
    swap_image(scene, scene.host.system, '.blank')
    plug(scene, scene.host.system)


def delete_metadata(scene, dice):
    directory = dice.pick(scene.census.metadata)
    stop_machine(scene, dice)
    file_tools.use_tool(scene, dice, ['rm', '-rf', directory], [directory], [directory])


def destroy_machine(scene, dice):
    """Only the mirror, the card and the bucket are left. The user creates a new library."""
    require(not scene.main.is_cluster and not any(disk.startswith('s3:') for disk in scene.main.disks))
    stop_machine(scene, dice)
    scene.say('# the machine is stolen')
    for disk in [disk for disk in scene.host.disks if disk.name.startswith('disk') or disk is scene.host.system]:
        swap_image(scene, disk, '.blank')
        plug(scene, disk)
    for directory in [*scene.main.disks, scene.main.mountpoint]:
        os.makedirs(directory, exist_ok=True)
    administrator.execute(scene, administrator.start_call(scene, scene.main, is_new=True), is_patient=True)


def fill_disks(scene, dice):
    """One disk, or all with nodes."""
    with_nodes = [disk for disk in scene.host.plugged() if any(node.disk == disk.name for node in scene.census.nodes)]
    any_disk = dice.choice([scene.host.system, *removable_disks(scene)])
    disks = with_nodes if dice.chance(0.4) else [any_disk]
    spare_bytes = dice.choice((0, 1 << 20, 60 << 20))
    for disk in disks:
        scene.say(f'# another program fills {disk.path}, except for {spare_bytes} bytes')
        fill(scene, disk, spare_bytes)
    scene.observe()


def fill(scene, disk, spare_bytes=0):
    scene.ledger.drop_claims(lambda claim: claim.store in scene.ledger.libraries and not claim.is_held)
    disk.fill(spare_bytes)


def lose_bucket(scene, dice):
    """Each command takes seconds during the outage, so it is short."""
    require(scene.host.bucket)
    scene.say('# the bucket responds to every request with an error')
    scene.host.set_bucket_down(True)
    scene.outage_steps_left = dice.randint(1, 2)


def count_outage_step(scene):
    """Call it before each step."""
    scene.outage_steps_left -= 1
    if scene.host.is_bucket_down and scene.outage_steps_left < 0:
        scene.say('# the bucket is back')
        scene.host.set_bucket_down(False)


# ---- old copies ----

def save_old_copy(scene, dice):
    """A snapshot of a disk, or a copy of a directory, of a running machine. It may fall into an upload."""
    def save():
        if old.directory:
            copy_directory(old.directory, f'{sandbox.PRIVATE}/{old.name}')
        else:
            old.disk.save_image(old.name)

    name = f'.old{len(scene.old_copies)}'
    if dice.chance(0.3):
        directory = dice.pick([*paths.metadata(scene), *paths.nodes(scene), *paths.source_folders(scene)])
        require(os.path.isdir(directory) and directory not in paths.disks(scene))
        old = OldCopy(name, scene.host.disk(scene.disk_name_of(directory)), directory)
    else:
        old = OldCopy(name, scene.host.system if dice.chance(0.65) else pick_disk(scene, dice), None)
    scene.say(f'# a copy of {old.directory or old.disk.path} is saved as {name}')
    if dice.chance(0.3) and scene.mount_of(scene.main):
        path = f'{scene.main.mountpoint}/{dice.choice(paths.FILE_NAMES)}'
        file_tools.write_file(scene, path, scene.new_content(dice, has_chunks=True), before_end=save)
    else:
        save()
    scene.old_copies.append(old)


def copy_directory(source, target):
    """Files may vanish meanwhile, which is no error here."""
    shutil.rmtree(target, ignore_errors=True)
    subprocess.run(['cp', '-a', '--one-file-system', source, target], stderr=subprocess.DEVNULL)


def put_back_old_copy(scene, dice):
    old = dice.pick(scene.old_copies, key=lambda old: old.name)
    require(old.disk.is_plugged and (may_destroy(scene, dice, old.disk) or old.directory in scene.census.metadata))
    stop_machine(scene, dice)
    scene.say(f'# {old.name} is put back as {old.directory or old.disk.path}')
    if not old.directory:
        swap_image(scene, old.disk, old.name)
        plug(scene, old.disk)
    else:
        if any(sandbox.is_within(path, old.directory) for path in paths.nodes(scene)):
            scene.note_destroyed(old.disk.name)
        if has_metadata(scene, old.directory):
            scene.note_metadata_loss()
        old.disk.free()
        administrator.make_directory(os.path.dirname(old.directory))
        copy_directory(f'{sandbox.PRIVATE}/{old.name}', old.directory)
        scene.host.sync()
        lose_files(scene, scene.census.locate(old.directory))
    administrator.boot(scene)


# ---- processes and clocks ----

def reboot(scene, dice):
    stop_machine(scene, dice)
    administrator.boot(scene)


def kill_process(scene, dice):
    pid = dice.pick(scene.host.pids())
    scene.say(f'# process {pid} of V-Stack is killed')
    scene.host.kill([pid])
    scene.host.pause(4)
    scene.observe()
    if not all(mount.is_listed for mount in scene.census.mounts):
        scene.host.kill_all()
        scene.observe()


def set_clock_error(scene, error_s):
    scene.host.clock_error_s, scene.clock_set_at = error_s, scene.host.now()
    scene.has_had_wrong_clock |= error_s != 0
    scene.host.set_clocks()


def jump_clock(scene, dice):
    """A wrong clock is corrected by the next jump."""
    days = 0 if scene.host.clock_error_s else dice.choice((-3650, -365, -1, 10, 365, 365))
    scene.say(f'# the clock is now wrong by {days} days')
    set_clock_error(scene, days * DAY_S)
    scene.host.pause(10)
    scene.observe()


def draw_interruption(scene, dice):
    """Return something that happens while a command runs."""
    def cut_power(process):
        scene.host.cut_power()

    def bounce_disk(process):
        disk.unplug()
        disk.plug()

    disk = dice.choice(removable_disks(scene) or [None])
    choices = [('power cut', cut_power), ('V-Stack is killed', lambda process: scene.host.kill_all()),
               ('the clock jumps a year ahead', lambda process: set_clock_error(scene, 365 * DAY_S))]
    if disk:
        choices += [(f'{disk.path} is unplugged for a moment', bounce_disk),
                    (f'{disk.path} fills up', lambda process: fill(scene, disk))]
    if dice.chance(0.6):
        return administrator.signal_interruption(dice)
    return Interruption(administrator.delay_of(dice), *dice.choice(choices))


def night(scene, dice):
    administrator.ensure_mounted(scene, dice)
    interruption = draw_interruption(scene, dice) if dice.chance(0.25) else None
    administrator.pass_days(scene, dice.choice((1, 1, 1, 2, 8, 31)), interruption)
