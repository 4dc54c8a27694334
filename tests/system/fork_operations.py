"""Two histories of the metadata, each with its own files and its own wrong clock, which `recover` must merge."""
import os
import shutil
import struct

from disk import run
from file_operations import some_bytes
from machine import DAY_S, Violation
from recovery_operations import return_to
from rollback_operations import leave_restored_state, stop_with_all_disks
from world import describe, require

CLOCK_ERRORS_DAYS = (0, 1, 7, 3650)  # behind; a clock that is ahead would expire the trash of the model


def set_clock_behind(machine, days):
    with open(machine.directory + '/clock', 'r+b') as clock:
        clock.write(struct.pack('q', (machine.day - days) * DAY_S))


def copy_directories(pairs):
    for source, target in pairs:
        shutil.rmtree(target, ignore_errors=True)
        shutil.copytree(source, target, ignore=shutil.ignore_patterns('reserve.*'))


def live_history(world, dice, folder):
    """Mount, write files outside the model, and stop. Return their contents."""
    machine = world.machine
    set_clock_behind(machine, dice.choice(CLOCK_ERRORS_DAYS))
    machine.start_salvaged()
    contents = [some_bytes(world, dice) for _ in range(dice.randint(1, 4))]
    os.makedirs(world.path(folder), exist_ok=True)
    for number, data in enumerate(contents):  # Both histories use the same names.
        with open(world.path(f'{folder}/{number}'), 'wb') as file:
            file.write(data)
    machine.wait_for('the nodes to have all changes', lambda: machine.status().get('metadata_copy_lag_ms') == 0)
    machine.stop()
    set_clock_behind(machine, 0)
    return contents


def fork_histories(world, dice):
    """The system disk is rolled back. The old metadata runs without the disks of the other history, or with --keep."""
    machine, model = world.machine, world.model
    require(machine.has_disks and model.before_restore is None and not world.was_metadata_full)
    leave_restored_state(world, dice)
    stop_with_all_disks(world)
    state, folder = model.moment(machine.now(), machine.day, True), f'fork-{dice.getrandbits(32):x}'
    directories = list(machine.metadata_directories().values())
    copies = [f'{machine.directory}/fork-{number}' for number in range(len(directories))]
    disks = dice.sample(machine.plugged(), len(machine.plugged()))
    splits_disks = dice.chance(0.6) and not machine.is_cluster and not machine.bucket and len(disks) == 5
    first_disks = disks[:2] if splits_disks else disks
    second_disks = disks[2:] if splits_disks else []
    world.say('each history has its own disks' if splits_disks else 'recover --keep')
    copy_directories(zip(directories, copies))
    for disk in second_disks:
        disk.unplug()
    expected = live_history(world, dice, folder)
    copy_directories(zip(copies, directories))
    run('sync', '--file-system', machine.system.path)
    for disk in second_disks:
        disk.plug()
    for disk in first_disks if splits_disks else []:
        disk.unplug()
    if not splits_disks:
        machine.command(*machine.recover_command(), '--keep')
    expected += live_history(world, dice, folder)
    for disk in first_disks if splits_disks else []:
        disk.plug()
    way = dice.choice(('once', 'twice', 'killed', 'lost'))
    world.say(f'recover: {way}')
    if way == 'killed':
        machine.interrupt(machine.recover_command(), dice.uniform(0, 0.4))
    elif way == 'lost':
        machine.lose_metadata()
    for _ in range(2 if way == 'twice' else 1):
        world.say(machine.command(*machine.recover_command()).strip().replace('\n', '\n      '))
    machine.start_salvaged()
    found = [data for _, data in world.scan([folder]).values()]
    for data in expected:
        if data not in found:
            raise Violation('recover dropped a file of one history', describe(data))
    world.has_single_parity = True
    model.backups = {}
    return_to(world, 'recover changed files that both histories share', state)
