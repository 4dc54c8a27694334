"""The table of operations. To add one, write a function (world, dice) and give it a row.

A function takes all its choices from `dice`, calls require() if it does not apply, and updates world.model. After each
step, World.check() compares the library and the trash with the model.
"""
import random

import acl_operations as acls
import backup_operations as backups
import copy_operations as copies
import damage_operations as damage
import disk_operations as disks
import file_operations as files
import folder_operations as folders
import fork_operations as forks
import inbox_operations as inbox
import lock_operations as locks
import mirror_operations as mirrors
import process_operations as processes
import recovery_operations as recovery
import rollback_operations as rollback
import trash_operations as trash

# function, group, weight
TABLE = [
    (files.write, 'basic', 10),
    (files.overwrite, 'basic', 4),
    (files.delete, 'basic', 6),
    (files.append, 'edits', 3),
    (files.patch, 'edits', 3),
    (files.rsync_with_backup, 'edits', 4),
    (locks.append_under_locks, 'edits', 0),
    (files.rename, 'names', 4),
    (files.link, 'names', 5),
    (files.rename_folder, 'names', 2),
    (files.delete_folder, 'names', 2),
    (files.open_reader, 'descriptors', 2),
    (files.open_writer, 'descriptors', 5),
    (files.record, 'descriptors', 5),
    (files.close, 'descriptors', 4),
    (files.inbox_copy, 'inbox', 8),
    (files.inbox_publish, 'inbox', 1),
    (files.file_away, 'inbox', 2),
    (inbox.inbox_remove, 'inbox', 0),
    (files.write_cut_video, 'safe', 2),
    (files.delete_original, 'safe', 4),
    (files.compare_original, 'safe', 1),
    (copies.import_file, 'copy', 5),
    (copies.export_folder, 'copy', 3),
    (mirrors.mirror_folder, 'copy', 6),
    (mirrors.kill_mirror, 'mirrors', 3),
    (mirrors.change_mirror, 'mirrors', 3),
    (mirrors.restore_mirror, 'mirrors', 2),
    (mirrors.restore_second_library, 'mirrors', 1),
    (backups.mirror_chosen_folders, 'mirrors', 3),
    (backups.mirror_to_bucket, 'mirrors', 2),
    (damage.repair_from_mirror, 'mirrors', 0),
    (damage.undo_damaged, 'holds', 0),
    (acls.chmod, 'acls', 3),
    (acls.set_access_acl, 'acls', 6),
    (acls.set_default_acl, 'acls', 5),
    (acls.inbox_inherit, 'acls', 2),
    (trash.restore_deleted, 'trash', 5),
    (trash.restore_any, 'trash', 4),
    (trash.undo, 'trash', 6),
    (trash.set_policy, 'trash', 1),
    (trash.protect_top, 'holds', 4),
    (trash.release_holds, 'holds', 1),
    (trash.delete_elsewhere, 'holds', 4),
    (trash.empty_trash, 'holds', 3),
    (trash.pass_days, 'holds', 1),
    (trash.empty_trash, 'days', 1),
    (trash.pass_days, 'days', 3),
    (processes.restart, 'processes', 3),
    (processes.remount, 'processes', 1),
    (processes.kill_worker, 'processes', 2),
    (processes.kill_everything, 'processes', 1),
    (processes.cut_power, 'processes', 2),
    (processes.kill_node, 'processes', 1),
    (processes.kill_replica, 'processes', 1),
    (processes.replace_replica, 'processes', 2),
    (disks.fill_disk, 'space', 3),
    (disks.fill_metadata_disk, 'space', 1),
    (disks.repair, 'space', 1),
    (disks.unplug_disk, 'disks', 3),
    (disks.plug_disks, 'disks', 1),
    (disks.freeze_disk, 'disks', 1),
    (disks.image_disk, 'disks', 2),
    (disks.revert_disk, 'disks', 2),
    (disks.add_node, 'disks', 2),
    (disks.drain_node, 'disks', 2),
    (disks.fail_self_assessment, 'smart', 2),
    (disks.remove_node, 'disks', 2),
    (disks.replace_node, 'disks', 4),
    (disks.give_up_during_outage, 'disks', 1),
    (disks.await_promised_repair, 'disks', 0.3),
    (disks.repair, 'disks', 1),
    (disks.set_scheme, 'schemes', 4),
    (disks.set_library_scheme, 'schemes', 3),
    (disks.test_tolerance, 'schemes', 2),
    (recovery.backup, 'recovery', 3),
    (recovery.restore, 'recovery', 3),
    (recovery.salvage, 'recovery', 2),
    (recovery.collect_garbage, 'recovery', 2),
    (rollback.copy_metadata, 'rollback', 4),
    (rollback.copy_metadata_in_upload, 'rollback', 3),
    (rollback.copy_metadata_unmounted, 'rollback', 1),
    (rollback.put_back_metadata, 'rollback', 8),
    (rollback.empty_metadata, 'rollback', 1),
    (rollback.drill, 'rollback', 2),
    (forks.fork_histories, 'forks', 2),
    (files.download, 'downloads', 6),
    (files.await_repack, 'downloads', 2),
    (folders.set_limit, 'limits', 6),
    (folders.fill_folder, 'limits', 3),
]
BY_NAME = {function.__name__: function for function, _, _ in TABLE}
ACL_NAMES = {function.__name__ for function, group, _ in TABLE if group == 'acls'}
GROUPS = sorted({group for _, group, _ in TABLE} - {'basic'})
# Every third seed has these. Sampling them would change the sequences of the seeds that are kept as regression tests.
THIRD_GROUPS = ('copy', 'smart')
SIXTH_GROUPS = ('acls',)  # Half of those seeds also have these.
SEVENTH_GROUPS = ('rollback',)
TWELFTH_GROUPS = ('mirrors', 'holds')
SLOW_GROUPS = ('downloads',)  # These wait for a timer, so only every 24th seed has them.
FORK_GROUPS = ('forks',)
REQUESTED_GROUPS = ('limits',)  # only with --groups
SAMPLED_GROUPS = [group for group in GROUPS if group not in
                  THIRD_GROUPS + SIXTH_GROUPS + SEVENTH_GROUPS + TWELFTH_GROUPS + SLOW_GROUPS + FORK_GROUPS +
                  REQUESTED_GROUPS]


def sequence(seed, length, groups=(), without=()):
    """Return the steps of a seed, as (name, seed of its choices).

    Each seed mixes only some of the groups, because two features meet more often when few others are in between.
    """
    dice = random.Random(seed)
    chosen = {'basic', *groups, *dice.sample(SAMPLED_GROUPS, dice.choice((2, 3, 4, 6)))}
    if seed % 3 == 2:
        chosen.update(THIRD_GROUPS)
    if seed % 6 == 2:
        chosen.update(SIXTH_GROUPS)
    if seed % 7 == 1:
        chosen.update(SEVENTH_GROUPS)
    if seed % 12 == 8:
        chosen.update(TWELFTH_GROUPS)
    if seed % 24 == 4:
        chosen.update(SLOW_GROUPS)
    if seed % 28 == 27:
        chosen.update(FORK_GROUPS)
    rows = [(function.__name__, weight) for function, group, weight in TABLE
            if group in chosen and function.__name__ not in without]
    names = dice.choices([name for name, _ in rows], [weight for _, weight in rows], k=length)
    return [(name, dice.randrange(10_000)) for name in names]
