"""`undo --damaged` and `mirror --restore --damaged`. Each gets a wrong operand, is killed, and then runs twice.

They need a healthy embedded library without other alarms, so only fixed sequences use them.
"""
import glob
import os

from copy_operations import empty_directory
from disk_operations import read_cold
from file_operations import some_bytes, store, tool
from machine import DAY_S, Violation
from mirror_operations import KILL_AFTER_S, contents
from trash_operations import give_policy


def check_remedy(world, dice, command, mistake, expected):
    if world.machine.execute(*mistake).returncode != 1:
        raise Violation('a wrong operand was accepted', mistake)
    world.machine.interrupt(command, dice.pick(KILL_AFTER_S))
    for _ in range(2):
        world.say(world.machine.command(*command).strip())
        world.expect(f'{command[0]} --damaged left a wrong content', expected)


def undo_damaged(world, dice):
    """Two settled files of an archive come back, and a newer file stays."""
    give_policy(world, 'a', 'hold')
    for path in ('a/deleted.ts', 'a/overwritten.ts'):
        store(world, path, some_bytes(world, dice))
        os.utime(world.path(path), (world.machine.now() - 30 * DAY_S,) * 2)
    world.check()
    before, command = world.model.contents(), ['undo', '--since', f'@{world.machine.now():.6f}', '--damaged']
    world.model.remove('a/deleted.ts')
    os.unlink(world.path('a/deleted.ts'))
    for path in ('a/overwritten.ts', 'a/newer.ts'):
        store(world, path, some_bytes(world, dice))
    world.check()
    check_remedy(world, dice, [*command, world.path('a')], [*command, world.path('absent')],
                 {**before, 'a/newer.ts': world.model.files['a/newer.ts'].data})


def repair_from_mirror(world, dice):
    """Three disks are erased. That is taken back at the end, because no mirror has the trash."""
    machine, mirror = world.machine, empty_directory(world, 'repair')
    machine.command('mirror', '--new', '--overdue=never', machine.mount, mirror)
    nodes = {machine.node_of(disk)['id']: disk.path for disk in dice.sample(machine.disks, 3)}
    before, command = contents(mirror), ['mirror', '--restore', '--damaged']
    world.stop()
    with machine.experiment():
        for path in nodes.values():
            tool('rm', '-r', *glob.glob(path + '/*'))
        world.start()
        for node, path in nodes.items():
            machine.on_mount('node', 'replace', '--yes', '--give-up-files', node, path)
        machine.wait_for('status to report lost files', lambda: machine.status().get('lost_files_count'))
        check_remedy(world, dice, [*command, mirror, machine.mount], [*command, machine.mount, mirror],
                     world.model.contents())
        read_cold(world)
    world.start()
    if contents(mirror) != before:
        raise Violation('--restore changed the mirror', mirror)
