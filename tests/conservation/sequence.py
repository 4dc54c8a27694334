"""Turns a seed into steps: the chores of an administrator, mixed with random commands, file tools and accidents.

A step is NAME:SEED. NAME is one of STEPS, or a command of the catalog with "_" for a space and "+" before each option
that it must have, as in `node_drain+--wait`. `+interrupted` adds an accident while it runs.
"""
import random

import accidents
import administrator
import file_tools
import restores

# name: (function, weight)
STEPS = {
    'write': (file_tools.write, 8),
    'abandon_upload': (file_tools.abandon_upload, 0.5),
    'mv': (file_tools.move, 8),
    'cp': (file_tools.copy, 4),
    'overwrite_own_file': (file_tools.overwrite_own_file, 0),  # `mv` and `cp` get there, but rarely.
    'rsync': (file_tools.synchronize, 3),
    'ln': (file_tools.link, 2),
    'rm': (file_tools.remove, 7),
    'paste': (administrator.paste, 2),
    'check_original': (administrator.check_original, 2),
    'restore_from_mirror': (administrator.restore_from_mirror, 0.3),
    'restore_into_scratch': (restores.restore_into_scratch, 0),
    'repair_three_disks': (restores.repair_three_disks, 0),
    'restore_old_mirror': (restores.restore_old_mirror, 0),
    'recover_histories': (restores.recover_histories, 0),
    'boot': (administrator.boot, 1),
    'rebuild_metadata': (administrator.recover, 0.5),
    'pause': (administrator.pause, 1),
    'night': (accidents.night, 4),
    'unplug_disk': (accidents.unplug_disk, 2),
    'return_disks': (accidents.return_disks, 3),
    'destroy_disk': (accidents.destroy_disk, 1.5),
    'mount_disk_late': (accidents.mount_disk_late, 0),  # Seeds get there by other steps, but rarely.
    'destroy_system_disk': (accidents.destroy_system_disk, 0.5),
    'delete_metadata': (accidents.delete_metadata, 0.5),
    'destroy_machine': (accidents.destroy_machine, 0.1),
    'fill_disks': (accidents.fill_disks, 1),
    'lose_bucket': (accidents.lose_bucket, 1),
    'save_old_copy': (accidents.save_old_copy, 2),
    'put_back_old_copy': (accidents.put_back_old_copy, 1.5),
    'reboot': (accidents.reboot, 1),
    'kill_process': (accidents.kill_process, 1),
    'jump_clock': (accidents.jump_clock, 0.7),
}
# Every other command has the weight 0.3.
COMMAND_WEIGHTS = {
    'import': 3, 'export': 3, 'mirror': 3, 'undo': 2.5, 'mount': 2, 'node add': 2, 'status': 2, 'trash policy': 1.5,
    'trash restore': 1.5, 'trash empty': 1.5, 'node drain': 1, 'node remove': 1, 'node replace': 1, 'gc': 1, 'safe': 1,
    'backup': 1, 'restore': 1, 'salvage': 1, 'recover': 1, 'redundancy config': 1, 'redundancy set': 1,
    'trash config': 0.7, 'trash release': 0.7,
}
RESTORE, SALVAGE = 'restore+--data+--set-aside', 'salvage+--from+--into+--set-aside'
# Tasks of the manual, and the events that lead to them. A loss that takes four or more steps is too rare without them.
CHORES = (
    'destroy_disk node_replace pause destroy_disk',
    'node_add node_drain+--wait node_remove write',
    'node_drain node_drain node_drain node_drain rm trash_empty',
    f'rm backup trash_empty write {RESTORE} write {SALVAGE}',
    f'backup node_add node_drain+--wait node_remove write {RESTORE} pause {SALVAGE}',
    'write destroy_system_disk rebuild_metadata write gc+--yes',
    'unplug_disk unplug_disk destroy_system_disk rebuild_metadata return_disks reboot',
    'save_old_copy write write put_back_old_copy',
    'write delete_metadata mount write rebuild_metadata',
    'write night destroy_machine restore_from_mirror',
    'night export+--move night',
    'export+--move+interrupted rm rm',
    'import+--move mount+--disk write node_drain+--wait node_remove',
    'cp check_original reboot',
    'ln ln rm rm trash_empty',
    'trash_config trash_policy rm night',
    'rm night mirror+--keep',
    'node_add redundancy_config write pause',
    'key_add+--new-key-file lose_bucket key_remove+--key-file umount',
    'jump_clock write reboot jump_clock night undo+--since',
    'write rm fill_disks write undo+--since return_disks',
    'cluster_init cluster_member web-user_add web-user_role web-user_unix web-user_remove',
    'abandon_upload inbox_publish abandon_upload inbox_cancel',
)
FAVORITES, FAVORITE_FACTOR = 4, 5
CHORE_CHANCE, NOISE_CHANCE, FORGET_CHANCE = 0.3, 0.2, 0.05
PASTE_CHANCE = 0.4  # after each step, while advice is waiting


def steps_of(seed, catalog, length, without):
    rng = random.Random(seed)
    weights = {name: weight for name, (_, weight) in STEPS.items()}
    weights.update({name.replace(' ', '_'): COMMAND_WEIGHTS.get(name, 0.3) for name in catalog})
    for name in rng.choices(list(weights), list(weights.values()), k=FAVORITES):
        weights[name] *= FAVORITE_FACTOR
    names, chore = [], []
    while len(names) < length or chore:
        if not chore and rng.random() < CHORE_CHANCE:
            chore = [name for name in rng.choice(CHORES).split() if rng.random() > FORGET_CHANCE]
        if chore and rng.random() > NOISE_CHANCE:
            names.append(chore.pop(0))
        else:
            names += rng.choices(list(weights), list(weights.values()))
    return [(name, rng.randrange(10000)) for name in names if name.split('+')[0] not in without]


def perform(scene, name, dice):
    accidents.count_outage_step(scene)
    if name in STEPS:
        STEPS[name][0](scene, dice)
    else:
        command, *options = name.split('+')
        administrator.run_command(scene, dice, command.replace('_', ' '), options,
                                  lambda dice: accidents.draw_interruption(scene, dice))
