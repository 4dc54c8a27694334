"""Faults of disks, the commands that manage nodes and schemes, and the promises of `status`."""
import json
import os
import re
import threading
import time

from machine import Violation
from world import require

NODES_MIN, NODES_MAX, WRITABLE_MIN = 5, 7, 3
REPAIR_AFTER_S = 60
PROMISES_REPAIR = re.compile('will be rebuilt|is being rebuilt|repair is in progress')


def some_disk(dice, disks):
    return dice.pick(disks, key=lambda disk: disk.name)


def healthy_disks(world):
    machine = world.machine
    writable = [machine.disk_of(node) for node in machine.status()['nodes'] if node['state'] == 'up']
    return [disk for disk in machine.plugged() if disk in writable and not disk.is_full and not disk.is_frozen]


def disk_nodes(world):
    return [node for node in world.machine.status()['nodes'] if not world.machine.is_bucket(node)]


def spare_disk(world, dice):
    """Return a disk without which writes still work."""
    disks = healthy_disks(world)
    require(len(disks) > WRITABLE_MIN)
    return some_disk(dice, disks)


def stated_tolerance(world):
    world.machine.thaw_all()
    status = world.machine.status()
    if 'chunks_counted_s_ago' in status:  # It says that the number is old.
        return 0
    tolerance = status.get('tolerates', {}).get('disks', 0)
    return min(tolerance, 1) if world.has_single_parity else tolerance  # A conversion may lower it at any time.


def end_later(world, seconds, action):
    """For faults that may make the following operations wait."""
    world.timers.append(threading.Timer(seconds, action))
    world.timers[-1].start()


def await_down(world, disk):
    world.machine.wait_for('status to report a failed disk',
                           lambda: (world.machine.node_of(disk) or {}).get('state', 'down') == 'down')


def read_cold(world):
    """A new worker has no cache."""
    world.machine.command('restart', world.machine.mount)
    world.check_content()


# ---- faults ----

def unplug_disk(world, dice):
    disk = spare_disk(world, dice)
    require(stated_tolerance(world) > 0)
    world.say(disk.name)
    disk.unplug()
    await_down(world, disk)


def plug_disks(world, dice=None):
    disks = [disk for disk in world.machine.disks if not disk.is_plugged]
    for disk in disks:
        disk.plug()
    world.dead_replica = None

    def are_used():
        world.machine.revive()  # The daemon of a failed disk may only now have exited.
        return all((world.machine.node_of(disk) or {}).get('state') != 'down' for disk in disks)
    world.machine.wait_for('a disk to be used again', are_used)


def fill_disk(world, dice):
    disk = spare_disk(world, dice)
    world.say(disk.name)
    disk.fill(dice.choice((0, 60 << 20)))


def freeze_disk(world, dice):
    disk = spare_disk(world, dice)
    require(stated_tolerance(world) > 0)
    world.say(disk.name)
    disk.freeze()
    end_later(world, dice.choice((1, 3, 7)), disk.thaw)


def image_disk(world, dice):
    disk = some_disk(dice, healthy_disks(world))
    world.say(disk.name)
    disk.save_image('.old')
    disk.has_old_image = True


def revert_disk(world, dice):
    """A disk comes back from an old image."""
    disk = some_disk(dice, [disk for disk in healthy_disks(world) if disk.has_old_image])
    world.close_all()
    require(stated_tolerance(world) > 0)
    world.say(disk.name)
    world.stop()
    disk.unplug()
    disk.load_image('.old')
    disk.has_old_image = False
    disk.plug()
    world.start()


def report_smart(machine, disk, has_passed):
    number = os.stat(disk.path).st_dev
    device = os.path.realpath(f'/sys/dev/block/{os.major(number)}:{os.minor(number)}')
    sequence = '0'
    if os.path.exists(device + '/diskseq'):
        with open(device + '/diskseq') as file:
            sequence = file.read().strip()
    directory = machine.environment['VSTACK_SMART_DIR']
    os.makedirs(directory, exist_ok=True)
    with open(directory + '/new', 'w') as file:
        json.dump({'smart_status': {'passed': has_passed}}, file)
    os.rename(directory + '/new', f'{directory}/{os.path.basename(device)}-{sequence}.json')
    machine.wait_for('status to follow the SMART data',
                     lambda: ('smart_failed' in machine.node_of(disk)) != has_passed)


def fail_self_assessment(world, dice):
    """A disk reports its own failure for a while. The repair may begin to drain it meanwhile."""
    if len(world.machine.disks) == NODES_MIN:
        add_node(world, dice)
    require(len(healthy_disks(world)) > NODES_MIN)
    disk = spare_disk(world, dice)
    report_smart(world.machine, disk, False)
    time.sleep(3)
    report_smart(world.machine, disk, True)
    world.say(f'{disk.name}: {world.machine.node_of(disk)["state"]}')


def fill_metadata_disk(world, dice):
    require(not world.machine.system.is_full)
    world.was_metadata_full = True
    world.machine.system.fill()
    end_later(world, 5, world.machine.system.free)


# ---- commands ----

def add_node(world, dice):
    require(world.machine.has_disks and len(world.machine.disks) < NODES_MAX)
    world.say(world.machine.add_node().name)


def drain_node(world, dice):
    require(len(healthy_disks(world)) > NODES_MIN)
    disk = spare_disk(world, dice)
    world.say(disk.name)
    world.machine.on_mount('node', 'drain', world.machine.node_of(disk)['id'])


def try_remove(world, node):
    """Promise 3: the disk of a node that could be removed is erased."""
    machine, disk = world.machine, world.machine.disk_of(node)
    is_removed = machine.accepts('node', 'remove', node['id'])
    world.say(f'{node["id"]} ({node["state"]}): {"removed" if is_removed else "not removed"}')
    if is_removed and disk:
        machine.unconfigure(disk)
        machine.erase(disk)


def try_replace(world, node):
    machine, old = world.machine, world.machine.disk_of(node)
    new = machine.new_disk()
    is_replaced = machine.accepts('node', 'replace', '--yes', node['id'], new.path)
    world.say(f'{node["id"]} by {new.name}: {"replaced" if is_replaced else "not replaced"}')
    if is_replaced and old:
        machine.erase(old)
    elif not is_replaced and not machine.node_of(new):
        machine.erase(new)


def remove_node(world, dice):
    nodes = disk_nodes(world)
    node = dice.pick([node for node in nodes if node['state'] != 'up'] or nodes, key=lambda node: node['id'])
    require(node['state'] != 'up' or len(healthy_disks(world)) > NODES_MIN)
    try_remove(world, node)
    read_cold(world)


def replace_node(world, dice):
    down = [node for node in disk_nodes(world) if node['state'] == 'down']
    try_replace(world, dice.pick(down, key=lambda node: node['id']))
    read_cold(world)


def give_up_during_outage(world, dice):
    """More disks are away than the library tolerates, and the user tries to remove or replace them."""
    machine = world.machine
    require(machine.has_disks)
    repair(world, dice)
    world.stop()
    disks = dice.sample(machine.disks, 3)
    for disk in disks:
        disk.unplug()
    world.start()
    for disk in disks:
        await_down(world, disk)
        if node := machine.node_of(disk):  # Restored metadata may not know it.
            dice.choice((try_remove, try_replace))(world, node)
    plug_disks(world)
    read_cold(world)
    repair(world, dice)


def await_conversion(world):
    def is_idle():
        report = world.machine.status().get('repair', {})
        return report.get('state') == 'idle'
    world.machine.wait_for('repair to become idle', is_idle)


def set_scheme(world, dice):
    require(world.machine.has_disks)
    path = dice.pick([*world.model.files, *{path.split('/')[0] for path in world.model.files}])
    scheme = dice.choice(('replicate:3', 'rs:2+2', 'rs:3+2', 'auto'))
    world.say(f'{path}: {scheme}')
    world.machine.execute('redundancy', 'set', world.path(path), scheme)
    if dice.chance(0.5):
        await_conversion(world)


def set_library_scheme(world, dice):
    require(world.machine.has_disks)
    scheme = 'auto' if world.has_single_parity else dice.choice(('rs:4+1', 'rs:3+1', 'rs:2+2', 'auto'))
    is_single = scheme.endswith('+1')
    world.say(scheme)
    world.has_single_parity |= is_single
    if world.machine.accepts('redundancy', 'config', f'cold={scheme}', f'single_parity={"yes" if is_single else "no"}'):
        await_conversion(world)
        world.has_single_parity = is_single


# ---- the promises of status ----

def test_tolerance(world, dice):
    """Promise 4: without as many disks as `status` states, everything can be read, and salvaged."""
    machine, model = world.machine, world.model
    world.close_all()
    world.check()
    tolerance = stated_tolerance(world)
    require(machine.has_disks and tolerance > 0 and model.before_restore is None)
    disks, contents = dice.sample(machine.plugged(), tolerance), model.contents()
    world.say(f'without {[disk.name for disk in disks]}')
    world.stop_for_salvage()
    with machine.experiment():
        for disk in disks:
            disk.unplug()
        world.start()
        world.expect('the stated tolerance does not hold', contents)
    with machine.experiment():
        for disk in disks:
            disk.unplug()
        machine.lose_metadata()
        if loss := machine.salvage():
            raise Violation('the stated tolerance does not hold for salvage', loss)
        machine.start_salvaged()
        world.expect('the stated tolerance does not hold for salvage', contents)
        world.check_versions()
    world.start()


def await_promised_repair(world, dice):
    """Promise 5: a repair that `status` announces happens without help."""
    machine = world.machine
    require(PROMISES_REPAIR.search(machine.status()['advice']))
    world.say(machine.status()['advice'])
    machine.wait_for('the repair that status promises', lambda: not PROMISES_REPAIR.search(machine.status()['advice']),
                     lambda: machine.status()['advice'], REPAIR_AFTER_S)


def follow_advice(world):
    """Do what a user would do for the present cause. Return whether the state is ok."""
    machine = world.machine
    status = machine.status()
    if status['state'] == 'ok':
        return True
    if 'until the deletion hold is released' in status['advice'] and status.get('lost_files_complete'):
        return not any(node['state'] != 'up' for node in status['nodes'])  # docs/operations/RECOVERY.md
    if 'hold' in status.get('trash', {}):
        world.expect_release()
        machine.accepts('trash', 'release')
    for node in (node for node in status['nodes'] if not machine.is_bucket(node)):
        if node['state'] == 'down' and machine.disk_of(node) is None:  # A backup knows disks that are gone.
            try_remove(world, node)
        elif node['state'] == 'readonly':  # It has failed twice within an hour (docs/operations/DISK_FAULTS.md).
            machine.clear_faults(machine.disk_of(node))
    return False


def repair(world, dice):
    """Promise 5: once the faults have ended, the state returns to ok, and writes work."""
    machine = world.machine
    for disk in [machine.system, *machine.disks]:
        disk.free()
    plug_disks(world)
    machine.wait_for('free space to be noticed', lambda: not machine.status().get('metadata_full'))
    while machine.has_disks and sum(node['state'] != 'draining' and machine.disk_of(node) is not None
                                    for node in machine.status()['nodes']) < NODES_MIN:
        machine.add_node()
    machine.wait_for('the state ok', lambda: follow_advice(world), lambda: machine.status()['advice'], REPAIR_AFTER_S)
    world.was_metadata_full = False
