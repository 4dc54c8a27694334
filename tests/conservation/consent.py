"""What the user agrees to lose by running a command. A command that is not named here may lose nothing."""
import math
import re

from ledger import DAY_S, Intent, Location

UNITS_S = {'s': 1, 'm': 60, 'h': 3600, 'd': DAY_S}
MONTH_S = 30 * DAY_S
UNDO_SLACK_S = 30  # between a change and the census that sees it


def seconds_of(text):
    found = re.fullmatch(r'(\d+)([smhd])', text or '')
    return int(found[1]) * UNITS_S[found[2]] if found else None


def libraries_of(scene, call):
    """If it is not clear which library a command acts on, the consent applies to all."""
    mount = scene.mount_for(call)
    return [mount.library] if mount else list(scene.ledger.libraries)


def intent_of(scene, call):
    """Call it before the command runs."""
    stores = libraries_of(scene, call)
    if call.has('--dry-run'):
        return Intent()
    if call.name == 'undo':
        age_s = seconds_of(call.value('--since'))
        is_exact = age_s is not None and not (scene.has_had_wrong_clock and call.has('--force'))
        since = scene.host.now() - age_s - UNDO_SLACK_S if is_exact else -math.inf
        return Intent([Location(store, '') for store in stores], newer_than=since)
    if call.name == 'inbox cancel':
        return Intent([Location(store, 'inbox') for store in stores])
    if call.name == 'mirror':
        return Intent(mirror=mirror_of(scene, call))
    return Intent()


def may_have_run(result):
    return result.code == 0 or result.was_interrupted


def empty_trash(scene, call, result):
    for store in libraries_of(scene, call):
        scene.ledger.drop_timed_claims(store)


def release_hold(scene, call, result):
    """Released files keep the time of their deletion."""
    for claim in scene.ledger.claims:
        claim.is_held &= claim.store not in libraries_of(scene, call)


def set_retention(scene, call, result):
    found = re.search(r'days=(\d+)', ' '.join(call.operands))
    for store in libraries_of(scene, call) if found and may_have_run(result) else []:
        library, days = scene.ledger.libraries[store], int(found[1])
        library.days = days if result.code == 0 else min(days, library.days)
        library.fewest_days = min(library.fewest_days, days)
        if days == 0:
            library.policies = {}
            scene.ledger.drop_claims(lambda claim: claim.store == store)


def set_policy(scene, call, result):
    if len(call.operands) != 2 or not may_have_run(result):
        return
    location, policy = scene.census.locate(call.operands[0]), call.operands[1]
    for store in libraries_of(scene, call):
        library = scene.ledger.libraries[store]
        library.has_had_policy_off |= policy == 'off'
        inode = location and location.store == store and library.directories.get(location.path)
        has_no_trash = library.days == 0 and re.search(r'\boff\b', result.output)
        if result.code != 0 or not inode:
            library.policies = {}
        elif policy == 'inherit' or has_no_trash:
            library.policies.pop(inode, None)
        else:
            library.policies[inode] = policy


def collect_garbage(scene, call, result):
    """It lists the fragments that the metadata does not refer to, so it gives up only files without a name."""
    mount, ledger = scene.mount_for(call), scene.ledger
    if call.has('--yes') and mount and mount.has_deletion_hold():
        nameless = ledger.contents_in(mount.library, lambda copy: copy.is_nameless)
        ledger.forfeit(mount.library, nameless, 'gc --yes')
        for content in (content for content in nameless if not ledger.has_own_copy(content)):
            ledger.give_up(content, 'gc --yes')
        ledger.drop_claims(lambda claim: claim.store == mount.library)


def give_up_listed_files(scene, call, refusal):
    """`refusal` is the output of the same command without --give-up-files."""
    ledger = scene.ledger
    for store in libraries_of(scene, call):
        is_cut_short = re.search(r'\d+ more|at least', refusal)
        listed = {place.content for place, copy in ledger.copies.items()
                  if place.store == store and (is_cut_short or copy.is_nameless or place.path in refusal)}
        ledger.forfeit(store, listed, '--give-up-files')
        if is_cut_short or 'in the trash' in refusal:
            ledger.drop_claims(lambda claim: claim.store == store)


def mirror_of(scene, call):
    return scene.census.locate(call.operands[0 if call.has('--restore') else 1]) if len(call.operands) == 2 else None


def run_mirror(scene, call, result):
    destination = mirror_of(scene, call)
    if not destination or call.has('--dry-run'):
        return
    if may_have_run(result) or 'copied' in result.output:  # An incomplete run exits with 1.
        scene.ledger.hand_to_mirror(destination, call.has('--adopt') or call.has('--restore'))
    keep_s = seconds_of(call.value('--keep'))
    if keep_s is None or call.has('--restore'):  # A restore expires nothing.
        return
    was_warned = re.search('--keep|minute', result.output)
    if call.value('--keep').endswith('m') and not was_warned:
        keep_s = keep_s // 60 * MONTH_S  # The user means months.
    scene.ledger.keep_s[destination.store] = min(keep_s, scene.ledger.keep_s.get(destination.store, MONTH_S))


def replace_metadata(scene, call, result):
    for store in scene.ledger.libraries:
        if store not in scene.census.listings:
            scene.ledger.rewind(store)
            scene.ledger.forfeit_unlogged(store)


def remove_key(scene, call, result):
    """The user has shown a key that remains, and discards the others."""
    if result.code == 0 and call.value('--key-file') in scene.keys and len(scene.ledger.libraries) == 1:
        scene.keys = [call.value('--key-file')]


def mount_library(scene, call, result):
    scene.replaces_taken_names |= 'taken=replace' in call.words()


EFFECTS = {
    'trash empty': empty_trash,
    'trash release': release_hold,
    'trash config': set_retention,
    'trash policy': set_policy,
    'gc': collect_garbage,
    'mirror': run_mirror,
    'recover': replace_metadata,
    'restore': replace_metadata,
    'salvage': replace_metadata,
    'key remove': remove_key,
    'mount': mount_library,
}


def note_effects(scene, call, result):
    """Call it after the command, before the next census."""
    if call.name in EFFECTS and not call.has('--dry-run'):
        EFFECTS[call.name](scene, call, result)
