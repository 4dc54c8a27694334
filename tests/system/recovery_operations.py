"""Backup, restore, salvage and gc, in any order."""
import json
from dataclasses import replace

from disk_operations import plug_disks, read_cold, repair
from machine import DAY_S, Violation
from model import TRASH_DAYS, is_ordinary
from world import describe, require


def backup(world, dice):
    """Without writers: the states of a file between its open and its close are not kept."""
    machine, model = world.machine, world.model
    for descriptor in list(world.writers):
        world.close(descriptor)
    world.check()
    # A backup has no videos, so it cannot bring back what expires right afterwards.
    require(all(machine.now() - entry['time_s'] < (TRASH_DAYS - 0.5) * DAY_S for entry in world.trash_entries()))
    path = f'{machine.directory}/backup-{dice.getrandbits(32):x}'
    machine.on_mount('backup', path)
    model.backups[path] = model.moment(machine.now(), machine.day, True)


def stop_for_recovery(world, dice):
    world.close_all()
    world.machine.system.free()
    plug_disks(world)
    world.check()
    world.stop_for_salvage()
    if dice.chance(0.5):
        world.say('the metadata is lost')
        world.machine.lose_metadata()


def return_to(world, kind, moment, is_also_right=lambda path, data: False):
    world.model.files, world.model.permissions_by_ino = {}, {}  # The inode numbers are those of another history.
    world.model.expect_past_permissions(moment.permissions)
    world.expect(kind, moment.contents, is_also_right)
    world.model.owed = {data: replace(version) for data, version in moment.owed.items()}
    world.model.forget_history()
    world.model.forget_protection()
    if (status := world.machine.status())['state'] == 'lost':  # This includes the content of the trash.
        raise Violation(kind, status['advice'])


def restore(world, dice):
    machine, model = world.machine, world.model
    path = dice.pick(model.backups, key=lambda path: path.rsplit('-')[-1])
    stop_for_recovery(world, dice)
    if model.before_restore is None or not model.is_just_restored:
        model.before_restore = (model.before_restore or []) + [model.moment(machine.now(), machine.day, True)]
    machine.restore(path)
    world.start()
    world.has_single_parity = True  # The backup has its own settings.
    return_to(world, 'restore did not bring back the state of the backup', model.backups[path])
    model.is_just_restored = model.was_restored = True


def salvage(world, dice):
    """It brings back the newest state, also after a restore was tried."""
    machine, model = world.machine, world.model
    stop_for_recovery(world, dice)
    states = model.before_restore or []
    if not states or not model.is_just_restored:
        states = states + [model.moment(machine.now(), machine.day, True)]
    loss = machine.salvage()
    machine.start_salvaged()
    model.before_restore = None
    world.has_single_parity |= len(states) > 1 or model.was_restored
    if len(states) == 1:
        if loss:
            raise Violation('salvage reported a loss', loss)
        # A deletion hold keeps a file that was complete on the nodes when a crash prevented its commit.
        return return_to(world, 'salvage did not bring back the newest state', states[0],
                         lambda path, data: path not in states[0].contents and data in model.known - model.seen)
    # The library was changed after a restore, so two histories exist. Only an exit status of 0 promises both.
    model.files, model.owed, model.backups, model.permissions_by_ino = {}, {}, {}, {}
    model.expect_past_permissions({})
    model.forget_history()
    model.forget_protection()
    world.expect('salvage invented content', {}, lambda path, data: data in model.known)
    present = {len(data) for data in world.in_library()} | {entry['size'] for entry in world.trash_entries()}
    for path, data in (item for state in states for item in state.contents.items()):
        if not loss and data and is_ordinary(path) and len(data) not in present:
            raise Violation('salvage lost a file without reporting it', f'{path}: {describe(data)}')


def collect_garbage(world, dice):
    """Promise 3 for `gc --yes`."""
    machine, gives_up = world.machine, world.model.before_restore is not None
    require(not world.was_metadata_full)
    if gives_up:  # The user gives up what is newer than the backup.
        world.model.backups, world.model.before_restore = {}, None
        repair(world, dice)
    consent = ('--yes', '--give-up-files') if gives_up else ('--yes',)
    world.say(machine.execute('gc', *consent, machine.mount).stdout.strip())

    def orphans():
        return sum(node.get('would_go', 0) for node in json.loads(machine.on_mount('gc', '--json'))['nodes'])

    def is_collected():
        """Repair and closing sessions turn more fragments into orphans, which wait for the next run."""
        machine.execute('gc', *consent, machine.mount)
        return orphans() == 0
    if gives_up:  # Until they are deleted, a salvage can still find the other histories.
        machine.wait_for('gc to finish', is_collected, orphans)
    read_cold(world)
