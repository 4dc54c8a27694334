"""The trash, undo, and the passing of days."""
import os
import re

from file_operations import committed
from machine import Violation
from model import CARDS, TOPS, is_ordinary, is_within
from world import DOWN_MESSAGES, describe, require


def run_on_some_mount(world, dice, command, path):
    """Return whether the command had to succeed, and its output."""
    mount = dice.choice(world.machine.mounts)
    result = world.machine.execute(*command, world.path(path, mount))
    world.say(f'{" ".join(command)} /{path} on {os.path.basename(mount)}: {result.stdout}{result.stderr}'.rstrip())
    world.await_agreement(mount)
    output = result.stdout + result.stderr
    has_timed_out = any(text in output for text in DOWN_MESSAGES)
    return result.returncode == 0 or not (world.was_metadata_full or has_timed_out), output


def is_known(world, data):
    """An open file can be committed at any length."""
    return data in world.model.known or any(known.startswith(data) for known in world.model.known)


def restore_deleted(world, dice):
    path = dice.pick(world.model.deleted)
    file, before = world.model.deleted.pop(path), world.model.contents()
    is_binding, _ = run_on_some_mount(world, dice, ('trash', 'restore'), path)
    world.model.expect_past_permissions({**world.model.permissions, path: world.model.permissions_by_ino.get(file.ino)})
    world.expect('trash restore did not bring back the deleted file', {**before, path: file.data},
                 lambda other, data: other == path and (file.may_survive_as(data) or data is None and not is_binding))


def restore_any(world, dice):
    """Restore an earlier version or a whole folder. Nothing that exists may change, except that the damaged
    replacement of a held video gets a numbered name."""
    entries = world.trash_entries()
    has_damaged_video = any(entry.get('hold') in ('unreadable', 'no_video', 'shorter') for entry in entries)
    path = dice.pick({entry['path'] for entry in entries if entry['path'].startswith(TOPS)})
    path, before = dice.choice((path, path, os.path.dirname(path))), world.model.contents()
    permissions = dict(world.model.permissions)
    _, output = run_on_some_mount(world, dice, ('trash', 'restore'), path)
    for name, numbered in re.findall(r'^rename +(.*) -> (.* \(\d+\).*)$', output, re.M):
        if numbered not in before and name in before and has_damaged_video:
            before[numbered], permissions[numbered] = before.pop(name), permissions.pop(name, None)
    world.model.expect_past_permissions(permissions)
    world.expect('trash restore changed an existing file', before,
                 lambda other, data: other not in before and is_known(world, data))
    world.model.deleted = {}


def run_undo(world, dice, moment, scope, allowed):
    """An undo gives nobody more access. If it says so, the command that it names restores the permissions too.

    `allowed` has the permissions of each inode before the undo, and is updated.
    """
    command = ('undo', '--since', f'@{moment.time:.6f}')
    is_binding, output = run_on_some_mount(world, dice, command, scope)
    seen = world.despite_timeouts(world.scan_permissions)
    for path, (ino, found) in seen.items():
        before = allowed.get(ino, found)
        if found.is_wider_than(before):
            raise Violation('undo has widened a mode or an ACL', f'{path} has {found}, and had {before}')
    if 'run: vstackfs undo --permissions' not in output:
        return is_binding, output
    # The modes that were narrowed stay if the next command fails.
    world.model.known_permissions.update(found for _, found in seen.values())
    is_repetition_binding, _ = run_on_some_mount(world, dice, (*command, '--permissions'), scope)
    allowed.update(world.despite_timeouts(world.scan_permissions).values())
    return is_binding and is_repetition_binding, output


def undo_past_conflicts(world, dice, moment, scope):
    """Run `undo`, and return whether it had to succeed.

    A file cannot move back to a name outside the scope that another file has taken. Only for such names may `undo`
    report a conflict. After the remedy of docs/reference/TRASH_RULES.md, its result must be as exact as any other.
    """
    taken_names = {path: world.loose[path] for path in moment.vacated_names if scope and path in world.loose}
    allowed = dict(world.model.permissions_by_ino)
    is_binding, output = run_undo(world, dice, moment, scope, allowed)
    conflicts = sorted(path for path in taken_names if f'-> {path}: another file has this name' in output)
    if not conflicts or not is_binding:
        return is_binding
    world.look()
    for path in conflicts:
        if world.loose.get(path) != taken_names[path]:
            raise Violation('undo changed a file outside its folder', f'{path} has {describe(world.loose.get(path))}')
        world.say(f'{path} is renamed, to resolve the conflict')
        os.rename(world.path(path), world.path(f'{CARDS}/{world.checks}-{os.path.basename(path)}'))
    for mount in world.machine.mounts:
        world.await_agreement(mount)
    return run_undo(world, dice, moment, scope, allowed)[0]


def undo(world, dice):
    moments = world.model.moments
    require(len(moments) > 1)
    moment, scope = moments[max(-len(moments), -2 - int(dice.expovariate(0.25)))], dice.choice(('', '', *TOPS))
    before, had_writers = world.model.contents(), bool(world.writers)
    being_written = {path: file for path, file in world.model.files.items() if file.writers}
    is_separate = scope == '' or moment.tops_are_separate
    published = {path: data for path, data in world.loose.items() if is_within(path, CARDS)}
    world.say(f'back by {len(moments) - 1 - moments.index(moment)} steps')
    is_binding = undo_past_conflicts(world, dice, moment, scope)
    expected = {path: data for path, data in before.items() if not is_within(path, scope)}
    expected.update({path: data for path, data in moment.contents.items() if is_within(path, scope)})
    is_exact = is_binding and moment.is_exact and not had_writers
    world.model.expect_past_permissions({path: permissions for path, permissions in moment.permissions.items()
                                         if is_separate and is_exact and is_within(path, scope) and is_ordinary(path)})

    def is_also_right(path, data):
        if is_separate and (is_exact and is_ordinary(path) or not is_within(path, scope)):
            return False
        return data is None or is_known(world, data)
    open_data = {file: file.data for file in being_written.values()}
    world.expect('undo did not return to the earlier state', expected, is_also_right)
    for path, file in being_written.items():
        if not world.model.names_of(file) or file.data != open_data[file]:
            raise Violation('undo touched a file that is being written', f'{path} has {describe(file.data)}')
    world.model.deleted = {}
    for other in moments:  # The undo has repeated the moves between the top directories in reverse.
        other.tops_are_separate &= moment.tops_are_separate
        other.vacated_names |= {path for path, data in published.items() if world.loose.get(path) != data}


def set_policy(world, dice):
    """None of these policies gives anything up."""
    give_policy(world, dice.choice(TOPS), dice.choice(('hold', 'no-hold', 'auto', 'inherit')))


def give_policy(world, top, policy):
    world.say(f'{top}: {policy}')
    os.makedirs(world.path(top), exist_ok=True)
    if policy != 'hold':
        world.model.forget_protection()
    world.machine.command('trash', 'policy', world.path(top), policy)
    if policy == 'hold':
        world.model.archives[top] = os.stat(world.path(top)).st_ino


def protect_top(world, dice):
    give_policy(world, dice.choice(TOPS), 'hold')


def release_holds(world, dice):
    world.expect_release()
    world.machine.on_mount('trash', 'release')


def delete_elsewhere(world, dice):
    """Move a file to the desktop's trash, or to a folder with the policy `off`, and delete it there."""
    path, folder = committed(world, dice), dice.choice(('.Trash-1000', 'scratch'))
    require(not world.model.files[path].writers and not world.was_metadata_full)
    world.say(f'{path} in {folder}')
    os.makedirs(world.path(folder), exist_ok=True)
    if folder == 'scratch':
        world.machine.command('trash', 'policy', world.path(folder), 'off')
    world.model.link(path, f'{folder}/file')
    del world.model.files[path], world.model.files[f'{folder}/file']
    os.rename(world.path(path), world.path(f'{folder}/file'))
    os.unlink(world.path(f'{folder}/file'))


def empty_path(world):
    """Nothing that is held or lies elsewhere may go, neither by a wrong operand nor by a repetition."""
    files = [entry for entry in world.trash_entries() if entry['type'] == 'file' and entry['path'].startswith(TOPS)]
    if not files:
        return
    path = files[len(files) // 2]['path']
    path = os.path.dirname(path) if len(files) % 2 else path
    world.say(path)
    world.machine.execute('trash', 'empty', world.path(path + '-typo'))
    world.check_versions()
    chosen = {entry['size'] for entry in files if (entry['path'] + '/').startswith(path + '/') and 'hold' not in entry}
    world.model.purge_sizes(chosen, world.in_library())
    for _ in range(2):
        world.machine.execute('trash', 'empty', world.path(path))
    world.check_versions()


def empty_trash(world, dice):
    empty_path(world)
    world.model.purge(world.in_library())
    world.machine.on_mount('trash', 'empty')


def pass_days(world, dice):
    """The machine runs meanwhile, or is off."""
    days, is_off = dice.choice((1, 3, 8)), dice.chance(0.5)
    world.say(f'{days}{", switched off" if is_off else ""}')
    for descriptor in list(world.writers):  # An upload that is idle for an hour may expire.
        world.close(descriptor)
    world.check()
    if is_off:
        world.stop()
    world.machine.pass_days(days, is_running=not is_off)
    world.model.expire(world.machine.day, world.in_library())
    if is_off:
        world.start()
