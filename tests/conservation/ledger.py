"""Which contents V-Stack owes the user. Pure: it sees only listings, and what each step aimed at.

A content is identified by its unique size. A store is a disk, by its name, or a library, by its uuid.

Consent is defined by place, not by command. A step gives up a content only if a copy vanishes where the step aimed, and
the user has no other copy. The source of a move is never aimed at. Copies that a mirror made satisfy the law, but are
not the user's own. A deletion in a library becomes a claim on the trash and on the mirrors, until their deadlines.
Under the policy `hold` it has no deadline. A temporary file of a killed import or rsync is not the user's own.

Each library has a budget of disks: the last number that `status` stated, less the disks that were destroyed since.
Beyond it, only a mirror owes the files. Obeying a message is never consent: `gc --yes` gives up only files without a
name, and `--give-up-files` only those that the refusal listed.
"""
import math
import os
import re
from collections import namedtuple
from dataclasses import dataclass, field

from sandbox import is_within

DAY_S = 86400
TRASH_DAYS, MIRROR_KEEP_DAYS = 7, 30  # the defaults of the manual
MARGIN_S = 3600  # a claim ends this much before its deadline
MIRROR_STATE = '.vstackfs-mirror'
KEPT = MIRROR_STATE + '/kept/'
# The temporary files of a killed import or rsync, which the trash does not keep.
LEFTOVER_NAME = re.compile(r'\.vstackfs-[0-9a-f]+\.part|\..+\.\w{6}')

Location = namedtuple('Location', 'store path')  # the path is relative to the root of the store
Place = namedtuple('Place', 'content store path')


@dataclass
class Copy:
    since: float  # when it was first seen at its place
    is_logged: bool = False  # `status` has said since then that the nodes have all changes
    is_nameless: bool = False  # older metadata does not list it, and a deletion hold protects it


@dataclass
class Claim:
    content: int
    store: str
    since: float
    is_held: bool = False


@dataclass
class Intent:
    """What the user means by a step."""
    aims: list = field(default_factory=list)  # the Locations that it deletes or overwrites
    newer_than: float = -math.inf  # it aims only at copies that have appeared since
    is_final: bool = False  # the user does not expect the trash to keep them
    is_by_hand: bool = False  # the user, not V-Stack, decides where new copies go
    mirror: Location = None  # the destination of a mirror run

    def covers(self, place, copy):
        return copy.since >= self.newer_than and any(contains(aim, place) for aim in self.aims)


@dataclass
class Library:
    days: int = TRASH_DAYS  # as the user has set them
    fewest_days: int = TRASH_DAYS
    policies: dict = field(default_factory=dict)  # inode of a directory: the policy that the user has set
    has_had_policy_off: bool = False
    directories: dict = field(default_factory=dict)  # path: inode
    forfeited: set = field(default_factory=set)  # contents whose copies here count for nothing
    tolerance: int = 0  # the last number that `status` stated, less the disks that were destroyed since
    tainted_disks: set = field(default_factory=set)  # damaged in a way that only a scrub would notice
    was_rewound: bool = False  # its metadata has been replaced
    has_damaged_metadata: bool = False

    def budget(self):
        """How many more disks may be destroyed."""
        return self.tolerance - len(self.tainted_disks)

    def policy_of(self, path):
        """Once the user has set `off`, an undo or older metadata may bring it back on any directory."""
        policy = None
        while path and not policy:
            path = os.path.dirname(path)
            policy = self.policies.get(self.directories.get(path))
        if policy == 'hold':
            return policy
        return 'off' if self.has_had_policy_off else 'auto'


def contains(location, place):
    return location.store == place.store and is_within(place.path, location.path)


class Ledger:
    def __init__(self):
        self.now = 0  # the true time, whatever the machine's clock says
        self.libraries = {}  # uuid: Library
        self.copies = {}  # Place: Copy; those of an absent store are assumed to be there still
        self.owed = set()  # contents that are owed without a deadline
        self.claims = []
        self.mirrors = set()  # the Locations of their destinations
        self.mirror_paths = set()  # Locations that a mirror has written
        self.mirrored = set()  # (content, path below the destination) of those copies
        self.keep_s = {}  # disk: the shortest --keep that the user has given for a mirror on it
        self.remarks = []  # each change of what is owed, for the transcript

    # ---- what is owed ----

    def places_of(self, content):
        return [place for place in self.copies if place.content == content]

    def is_forfeited(self, place):
        if LEFTOVER_NAME.fullmatch(os.path.basename(place.path)):
            return True
        return place.store in self.libraries and place.content in self.libraries[place.store].forfeited

    def counted_places(self, content):
        return [place for place in self.places_of(content) if not self.is_forfeited(place)]

    def is_in_mirror(self, place):
        return Location(place.store, place.path) in self.mirror_paths or MIRROR_STATE in place.path

    def has_own_copy(self, content):
        return any(not self.is_in_mirror(place) for place in self.counted_places(content))

    def current_mirror_copies(self, content):
        return [place for place in self.counted_places(content)
                if self.is_in_mirror(place) and KEPT not in place.path]

    def deadline_of(self, claim):
        if claim.is_held:
            return math.inf
        if claim.store in self.libraries:
            return claim.since + self.libraries[claim.store].days * DAY_S - MARGIN_S
        return claim.since + self.keep_s.get(claim.store, MIRROR_KEEP_DAYS * DAY_S) - MARGIN_S

    def due(self, when):
        """Return the contents that must be reachable at that time."""
        return self.owed | {claim.content for claim in self.claims if self.deadline_of(claim) > when}

    def vanished(self):
        """Return the contents that are owed without a deadline, and that no listing shows."""
        return {content for content in self.owed if not self.counted_places(content)}

    def left_to_trash(self, store):
        """Return the contents that are due now, and that only the trash of this library can have."""
        elsewhere = {claim.content for claim in self.claims if claim.store != store and claim.store in self.libraries}
        return {claim.content for claim in self.claims
                if claim.store == store and not self.counted_places(claim.content)} - elsewhere

    # ---- consent by a setting or an accident ----

    def drop_claims(self, condition):
        self.claims = [claim for claim in self.claims if not condition(claim)]

    def drop_claims_on(self, place):
        self.drop_claims(lambda claim: (claim.content, claim.store) == (place.content, place.store))

    def drop_timed_claims(self, store):
        self.drop_claims(lambda claim: claim.store == store and not claim.is_held)

    def give_up(self, content, reason):
        if content in self.owed:
            self.owed.remove(content)
            self.remarks.append(f'{content} is given up, except for claims: {reason}')

    def forfeit(self, store, contents, reason):
        """The library no longer answers for these contents. A mirror that has one still does."""
        self.libraries[store].forfeited |= contents
        self.drop_claims(lambda claim: claim.store == store and claim.content in contents)
        for content in contents:
            if not self.has_own_copy(content) and not self.current_mirror_copies(content):
                self.give_up(content, reason)

    def contents_in(self, store, condition=lambda copy: True):
        return {place.content for place, copy in self.copies.items() if place.store == store and condition(copy)}

    def enforce_budget(self, store):
        if self.libraries[store].budget() < 0:
            self.forfeit(store, self.contents_in(store), 'more disks were destroyed than status allowed')
            self.drop_claims(lambda claim: claim.store == store)

    def forfeit_unlogged(self, store):
        self.forfeit(store, self.contents_in(store, lambda copy: not copy.is_logged), 'the nodes had no log of it')

    def rewind(self, store):
        """The metadata is replaced, so that any earlier setting may apply again."""
        library = self.libraries[store]
        library.was_rewound, library.days, library.policies = True, library.fewest_days, {}

    def hand_to_mirror(self, destination, is_adopted):
        """Before a mirror run: a moved or copied mirror is still one, and --adopt takes over the equal files."""
        for place in [place for place in self.copies if contains(destination, place)]:
            is_known = (place.content, os.path.relpath(place.path, destination.path or '.')) in self.mirrored
            is_in_source = any(other.store in self.libraries and not contains(destination, other)
                               for other in self.places_of(place.content))
            if is_known or is_adopted and is_in_source:
                self.hand_over(place)

    def hand_over(self, place):
        if not self.is_in_mirror(place):
            self.mirror_paths.add(Location(place.store, place.path))
            if not self.has_own_copy(place.content):
                self.give_up(place.content, 'it now belongs to a mirror')

    # ---- consent by place ----

    def claims_for(self, place):
        """Return the claims that the deletion of one of the user's own copies creates."""
        if place.store not in self.libraries or is_within(place.path, 'inbox'):
            return []
        claims = []
        for kept in [place, *self.current_mirror_copies(place.content)]:
            library = self.libraries.get(kept.store)
            policy = library.policy_of(kept.path) if library else 'auto'
            if policy != 'off':
                is_held = policy == 'hold' and kept is place
                claims.append(Claim(place.content, kept.store, self.now, is_held))
        return claims

    def record(self, intents, listings, held_stores=(), remounted_stores=()):
        """Account for one step.

        listings          {store: its Places} of the stores that can be listed now
        held_stores       libraries with a deletion hold
        remounted_stores  libraries that were mounted since the previous listing
        """
        listed = set().union(*listings.values())
        appeared = listed - set(self.copies)
        for store in remounted_stores:
            self.discount_resurrected(store, listings[store])
        for place in appeared:
            self.drop_claims_on(place)  # A file that has left the trash is no longer claimed there.
        consented = self.record_vanished(intents, listings, appeared, held_stores, remounted_stores)
        for place in sorted(appeared):
            if self.record_appeared(place, intents):
                consented.add(place.content)
        for place in listed:
            self.copies[place].is_nameless = False
        named = {(place.content, place.store) for place in listed}
        self.copies = {place: copy for place, copy in self.copies.items()
                       if place in listed or (place.content, place.store) not in named}
        for content in {place.content for place in self.copies} | consented:
            if self.has_own_copy(content):
                self.owed.add(content)
            elif content in consented:
                self.give_up(content, 'the step aimed at it')
        self.drop_claims(lambda claim: self.deadline_of(claim) <= self.now)  # A longer retention does not revive them.

    def discount_resurrected(self, store, listing):
        """Older metadata lists files that the user has removed since. A salvage may remove them again."""
        if self.libraries[store].was_rewound:
            self.libraries[store].forfeited |= {place.content for place in listing} - self.contents_in(store)

    def record_vanished(self, intents, listings, appeared, held_stores, remounted_stores):
        """Return the contents of which a copy has vanished with consent."""
        consented, gone = set(), []
        is_mirror_run = any(intent.mirror for intent in intents)
        arrived = {place.content for place in appeared if place.store not in remounted_stores}
        for place, copy in self.copies.items():
            if place in listings.get(place.store, ()):
                continue
            aimed = [intent for intent in intents if intent.covers(place, copy) and not copy.is_nameless]
            if aimed:
                consented.add(place.content)
                gone.append(place)
                is_own = not self.is_in_mirror(place) and not self.is_forfeited(place)
                if is_own and place.store in listings and not any(intent.is_final for intent in aimed):
                    self.claims += self.claims_for(place)
                else:
                    self.drop_claims_on(place)
            elif place.store not in listings:
                may_have_moved = place.content in arrived and not is_mirror_run
                gone += [place] if may_have_moved else []
            elif place.store in held_stores and place.store in remounted_stores:
                copy.is_nameless = True
            elif not (copy.is_nameless and place.store in held_stores):
                gone.append(place)
                if self.is_in_mirror(place) and not is_mirror_run:  # The user has moved it out of the mirror.
                    self.drop_claims_on(place)
        for place in gone:
            del self.copies[place]
        return consented

    def record_appeared(self, place, intents):
        """Return whether the user has put the copy where it counts for nothing."""
        library = self.libraries.get(place.store)
        self.copies[place] = Copy(self.now)
        mirror = next((intent.mirror for intent in intents if intent.mirror and contains(intent.mirror, place)), None)
        if mirror:
            self.mirrors.add(mirror)
            self.mirror_paths.add(Location(place.store, place.path))
            self.mirrored.add((place.content, os.path.relpath(place.path, mirror.path or '.')))
            return False
        if library and library.budget() < 0:
            library.forfeited.add(place.content)
        is_by_hand = any(intent.is_by_hand for intent in intents)
        return self.is_forfeited(place) or self.is_in_mirror(place) and is_by_hand
