"""Restarts, killed processes and power cuts."""
import shutil
import subprocess
import time

from file_operations import PATHS, outside_file, some_bytes, with_parent
from world import require


def restart(world, dice):
    world.machine.thaw_all()
    world.machine.command('restart', world.machine.mount)


def remount(world, dice):
    world.stop()
    world.start()


def kill_worker(world, dice):
    """A writer must then get an error, or have lost nothing."""
    machine = world.machine
    machine.thaw_all()
    machine.system.free()
    machine.kill([machine.status()['worker_pid']])
    for descriptor, file in list(world.writers.items()):
        if file.is_dirty():
            try:
                descriptor.call('fsync')
                file.durable = file.data
            except OSError:
                descriptor.abandon()
                del world.writers[descriptor]
                file.writers -= 1
    for descriptor, file in list(world.readers.items()):
        if file.is_dirty() and not world.model.names_of(file):  # The model cannot see what is left of it.
            world.close(descriptor)
    world.expect_after_crash()


def crash_during_copy(world, dice, crash):
    path = dice.pick(path for path in PATHS if path not in world.model.files)
    data = some_bytes(world, dice)
    world.machine.thaw_all()
    world.machine.system.free()
    copy = subprocess.Popen(['cp', outside_file(world, 'new', data), with_parent(world, path)],
                            stderr=subprocess.DEVNULL)
    file = world.model.write(path, data)
    time.sleep(dice.uniform(0, 0.02))
    crash(copy)
    if copy.wait() == 0:
        file.durable = data
    world.say(f'{path}: {len(data)} bytes, {"not " if copy.returncode else ""}acknowledged')
    world.abandon_all()
    world.start()
    world.expect_after_crash()
    world.model.deleted.pop(path, None)


def kill_everything(world, dice):
    def crash(copy):
        world.machine.kill_all()
    crash_during_copy(world, dice, crash)


def cut_power(world, dice):
    crash_during_copy(world, dice, lambda copy: world.machine.cut_power(copy.wait))


def kill_node(world, dice):
    """It is restarted at once, as by systemd."""
    machine = world.machine
    require(machine.is_cluster)
    machine.thaw_all()
    machine.system.free()
    node = dice.pick((node for node in machine.members()['nodes'] if node.get('pid') in machine.pids()),
                     key=lambda node: node['id'])
    world.say(node['id'])
    machine.kill([node['pid']])
    machine.revive()
    world.dead_replica = None


def kill_replica(world, dice):
    """It stays down until the next start or repair."""
    machine = world.machine
    require(machine.is_cluster and world.dead_replica is None)
    world.dead_replica = dice.pick(machine.members()['metas'], key=lambda meta: meta['id'])
    world.say(world.dead_replica['id'])
    machine.kill([world.dead_replica['pid']])


def replace_replica(world, dice):
    require(world.dead_replica is not None)
    world.machine.system.free()
    shutil.rmtree(world.dead_replica['data'])
    world.machine.command('up', '--dir', world.machine.data, '--degraded', '--replace-meta', world.dead_replica['id'])
    world.dead_replica = None
