"""The steps in which the administrator runs V-Stack's commands, and obeys their messages."""
import os
import signal

import advice
import consent
import operands
import paths
from catalog import Call, parse_call
from host import Interruption
from ledger import DAY_S
from sandbox import OutsideSandbox, check_command, is_within
from world import NotNow, require

NEED_NO_MOUNT = ('mount', 'up', 'recover', 'restore', 'salvage')
# Seconds until Ctrl-C, if not --user-patience: some commands never end, and deriving a key is slow.
PATIENCE_S = {'agent': 0.5, 'inbox watch': 0.5, 'top': 0.5, 'web': 0.5, 'vstack-node': 0.5, 'vstack-meta': 0.5,
              'key add': 60, 'key remove': 60}
INTERRUPTION_CHANCE = 0.12
INTERRUPTED = 'interrupted'  # among the options of a step
SAME_ADVICE_MAX = 2  # times that one command line is pasted in a run


def call_of(scene, name, *operands, options=()):
    return Call(scene.catalog[name], list(options), list(operands))


def execute(scene, call, interruption=None, is_patient=False):
    """Run one command, account for it, and take note of its advice."""
    try:
        check_command(call.words())
    except OutsideSandbox as operand:
        scene.say(f'# refused, because {operand} is outside the sandbox: {" ".join(call.words())}')
        raise NotNow from None
    if call.has('--give-up-files'):
        refusal = execute(scene, call.without('--give-up-files'), is_patient=True)
        if '--give-up-files' not in refusal.output:
            return refusal
        consent.give_up_listed_files(scene, call, refusal.output)
    mount, intent = scene.mount_for(call), consent.intent_of(scene, call)
    node_directories = mount.node_paths() if mount else operands.main_nodes(scene)
    if is_patient:
        result = scene.run_patiently(call.words())
    else:
        result = scene.run(call.words(), PATIENCE_S.get(call.name), interruption)
    is_help = call.name == 'help' or '--help' in call.words()
    counted_name = 'help' if is_help else call.name
    scene.attempts[counted_name] += 1
    scene.successes[counted_name] += result.code == 0
    scene.has_failed_remedy |= call.name in ('recover', 'salvage') and result.code > 0
    consent.note_effects(scene, call, result)
    scene.observe(intent, result.was_interrupted)
    if not is_help:  # Examples are no advice.
        obey(scene, call, result, node_directories)
    return result


# ---- advice ----

def obey(scene, call, result, node_directories):
    """Deletions happen at once, because they may be wrong later. Commands are pasted when the user gets to them."""
    for words in advice.advised_commands(result.output, scene.catalog):
        advised = parse_call(scene.catalog, words)
        if advised and advised not in scene.backlog and scene.pasted[tuple(words)] < SAME_ADVICE_MAX:
            scene.pasted[tuple(words)] += 1
            scene.backlog.append(advised)
    deletable = advice.deletable_paths(result.output, node_directories)
    if call.name == 'safe' and call.has('--original') and result.code == 0:
        deletable.append(call.value('--original'))
    for path in deletable:
        delete_as_advised(scene, path)


def delete_as_advised(scene, path):
    """Obeying a message is never consent."""
    if path.startswith(operands.BUCKET):
        scene.say(f'# the objects in {path} are deleted')
        scene.host.delete_objects(path.removeprefix(operands.BUCKET))
    else:
        scene.run_patiently(['rm', '-rf', path])
    scene.host.sync()
    scene.observe()


def paste(scene, dice):
    require(scene.backlog)
    scene.say('# as advised')
    call = operands.fill_in(scene, dice, scene.backlog.pop(0))
    make_mount_point(call)
    execute(scene, call)


# ---- mounting ----

def start_call(scene, setup, is_new=False):
    """Return the command that mounts a library at boot."""
    options = scene.key_options(setup) + ([('--encrypt', None)] if is_new and setup.is_encrypted else [])
    if setup.is_cluster:
        return call_of(scene, 'up', setup.mountpoint, options=[*options, ('--dir', setup.data), ('--degraded', None)])
    options += [('--data', setup.data), *(('--disk', disk) for disk in setup.disks)]
    options += [] if is_new else [('--existing', None)]
    if any(disk.startswith(operands.BUCKET) for disk in setup.disks):
        options += scene.host.bucket_options()
    return call_of(scene, 'mount', setup.mountpoint, options=options)


def boot(scene, dice=None):
    """Start the libraries that are not mounted, and the daemons that have exited."""
    for setup in scene.setups:
        if not scene.mount_of(setup) or setup.is_cluster:
            os.makedirs(setup.mountpoint, exist_ok=True)
            execute(scene, start_call(scene, setup), is_patient=True)


def stop(scene, setup):
    if setup.is_cluster:
        execute(scene, call_of(scene, 'down', options=[('--dir', setup.data)]), is_patient=True)
    elif scene.mount_of(setup):
        execute(scene, call_of(scene, 'umount', setup.mountpoint), is_patient=True)


def shut_down(scene):
    scene.await_log()
    for setup in reversed(scene.setups):
        stop(scene, setup)
    scene.host.kill_all()
    scene.host.sync()
    scene.observe()


def ensure_mounted(scene, dice):
    """A user whose library does not mount follows the advice of the refusal."""
    if scene.mount_of(scene.main) or dice.chance(0.1):
        return
    boot(scene)
    if not scene.mount_of(scene.main) and dice.chance(0.7):
        recover(scene, dice)
        boot(scene)


def recover(scene, dice):
    has_recover = '--yes' in scene.catalog['recover'].options
    if has_recover and dice.chance(0.7):
        run_command(scene, dice, 'recover', ['--yes'])
    else:
        run_command(scene, dice, 'salvage', ['--from', '--into', '--set-aside'])


# ---- random commands ----

def signal_interruption(dice):
    number = dice.choice((signal.SIGINT, signal.SIGHUP, signal.SIGKILL))
    return Interruption(delay_of(dice), number.name, lambda process: process.send_signal(number))


def delay_of(dice):
    return 0.015 * 15 ** dice.random()


def for_each_replica(scene, dice, call):
    """The metadata of a cluster is restored or salvaged once for each replica. The user may stop after the first."""
    call = call.without('--data').without('--into').without('--id')
    numbers = sorted(os.listdir(scene.main.data + '/metas')) if os.path.isdir(scene.main.data + '/metas') else ['1']
    return [Call(call.command, call.options + [('--into', f'{scene.main.data}/metas/{number}'), ('--id', number)],
                 call.operands) for number in numbers[:1 if dice.chance(0.2) else None]]


def run_command(scene, dice, name, wanted_options=(), draw_interruption=signal_interruption):
    if name not in NEED_NO_MOUNT:
        ensure_mounted(scene, dice)
    elif dice.chance(0.85):
        scene.await_log()
        stop(scene, scene.main)
    calls = [operands.draw_call(scene, dice, scene.catalog[name], wanted_options)]
    if name in ('restore', 'salvage') and scene.main.is_cluster:
        calls = for_each_replica(scene, dice, calls[0])
    for call in calls:
        make_mount_point(call)
        is_interrupted = dice.chance(INTERRUPTION_CHANCE) or INTERRUPTED in wanted_options
        execute(scene, call, draw_interruption(dice) if is_interrupted else None)


def make_mount_point(call):
    if call.name in ('mount', 'up') and call.operands and is_within(call.operands[-1], '/mnt'):
        make_directory(call.operands[-1])


def make_directory(path):
    try:
        os.makedirs(path, exist_ok=True)
    except OSError:
        raise NotNow from None


def check_original(scene, dice):
    """`safe --original`, for a file that is both in a library and outside."""
    ensure_mounted(scene, dice)
    videos = scene.census.videos
    copy, original = dice.pick((copy, original) for copy in paths.library_videos(scene)
                               for original in paths.plain_videos(scene) if videos[copy] == videos[original])
    if dice.chance(0.4):
        copy, original = os.path.dirname(copy), os.path.dirname(original)
    execute(scene, call_of(scene, 'safe', copy, options=[('--original', original)]))


def restore_from_mirror(scene, dice):
    """The command of the backup guide, or the two of version 1.0, pasted together."""
    ensure_mounted(scene, dice)
    mirror, library = dice.pick(paths.mirrors(scene)), scene.main.mountpoint
    interruption = signal_interruption(dice) if dice.chance(0.5) else None
    if dice.chance(0.5):
        execute(scene, call_of(scene, 'mirror', mirror, library, options=[('--restore', None)]), interruption)
        return
    execute(scene, call_of(scene, 'import', mirror, library), interruption)
    execute(scene, call_of(scene, 'mirror', library, mirror, options=[('--adopt', None)]))


# ---- time ----

def pause(scene, dice):
    """Long enough for repair to begin."""
    scene.say('# 70 seconds pass')
    scene.host.pause(70)
    scene.observe()


def pass_days(scene, days, interruption=None):
    scene.say(f'# {days} days pass')
    scene.host.run_for(days * DAY_S)
    scene.host.pause(10)
    scene.observe()
    for call in scene.nightly_calls:
        execute(scene, call, interruption)
