#!/usr/bin/env python3
"""Random sequences of camera cards and discs, copied into the inbox by real programs.

    inbox_cards.py begin|finish WORK FIRST_SEED COUNT MOUNT...

Each seed has its own folder, and all run at once. `begin` copies cards: different ones, the same one again, and one
with a further clip. Its last copy stops inside a clip, and the caller may then kill the mount. `finish` repeats that
copy. In the end the library must have each card exactly once, whole and unmixed, and the inbox must be empty.
"""
import os
import random
import subprocess
import sys
import time
import zlib
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from timing import HANG_S

# folder: its index, a file that all cards have in common, and its clips
LAYOUTS = {
    "PRIVATE/AVCHD": ("BDMV/INDEX.BDM", "BDMV/MOVIEOBJ.BDM", "BDMV/STREAM/0000{}.MTS"),
    "BDMV": ("index.bdmv", "MovieObject.bdmv", "STREAM/0000{}.m2ts"),
    "VIDEO_TS": ("VIDEO_TS.IFO", "VIDEO_TS.VOB", "VTS_01_{}.VOB"),
    "XDROOT": ("MEDIAPRO.XML", "DISCMETA.XML", "Clip/C000{}.MXF"),
    "CONTENTS": ("CLIP/0000AB.XML", "ICON/0000AB.BMP", "VIDEO/000{}AB.MXF"),
    "PRIVATE/M4ROOT": ("MEDIAPRO.XML", "STATUS.BIN", "CLIP/C000{}.MP4"),
    "Film.fcpbundle": ("CurrentVersion.flexolibrary", "Settings.plist", "Day/Original Media/{}.mov"),
}
COPIES = ['cp -r "$0"/* "$1"', 'cp -a "$0"/* "$1"', 'rsync -aI "$0/" "$1"', 'tar -C "$0" -c . | tar -C "$1" -x']
# With HASTY=1 a card may follow while the previous one is in the inbox. Only the pause tells them apart then, so this
# needs a machine on which no copy stalls for 2 s.
HASTY_PAUSES_S = [3, 5, 6]
# Copies to one path need a pause of over 2 s. Without it, duplicates may wait in the inbox for an hour.
PAUSE_S = 2.5


def read_tree(top):
    return {str(path.relative_to(top)): path.read_bytes() for path in top.rglob("*") if path.is_file()}


def summary(tree):
    return {name: f"{len(content)}/{zlib.crc32(content):08x}" for name, content in sorted(tree.items())}


class Round:
    # A mount publishes one card at a time, so a round may wait for all others. It hangs only if none of them advances.
    advanced_at = time.monotonic()

    def __init__(self, work, mounts, seed):
        self.random = random.Random(seed)
        self.mounts = mounts
        self.name = f"cards-{seed}"
        self.work = work / self.name
        self.folder = list(LAYOUTS)[seed % len(LAYOUTS)]
        self.index, self.common, self.clip = LAYOUTS[self.folder]
        first = self.new_card()
        grown = {**first, self.index: self.random.randbytes(50), self.clip.format(9): self.random.randbytes(70000)}
        self.cards = [first, *self.random.choices([first, grown, self.new_card()], k=2)]
        self.last = self.new_card()

    def new_card(self):
        clips = {self.clip.format(n): self.random.randbytes(150000) for n in range(self.random.randint(1, 3))}
        return {self.index: self.random.randbytes(50), self.common: b"common", **clips}

    def copy(self, step, card):
        source = self.work / str(step)
        for name, content in self.random.sample(list(card.items()), len(card)):
            path = source / self.folder / name
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)
        target = self.random.choice(self.mounts) / "inbox" / self.name
        target.mkdir(exist_ok=True)
        command = ["sh", "-c", self.random.choice(COPIES), source, target]
        result = subprocess.run(command, stderr=subprocess.PIPE, text=True, check=False)
        assert result.returncode == 0, f"{self.name}: {command[2]}: {result.stderr}"

    def begin(self):
        for step, card in enumerate(self.cards):
            self.copy(step, card)
            if os.environ.get("HASTY"):
                time.sleep(self.random.choice(HASTY_PAUSES_S))
            else:
                self.wait_for(self.is_drained)
        half = dict(self.random.sample(list(self.last.items()), 2))
        cut = self.clip.format(0)
        self.copy("half", {**half, cut: self.last[cut][:self.random.choice([100, 100000])]})
        time.sleep(PAUSE_S)

    def finish(self):
        self.copy("last", self.last)
        self.wait_for(lambda: self.is_drained() and self.is_right())

    def is_drained(self):
        """A mount may see the files of another one late."""
        return not any(files for mount in self.mounts for _, _, files in os.walk(mount / "inbox" / self.name))

    def wait_for(self, condition):
        Round.advanced_at = time.monotonic()
        while not condition():
            assert time.monotonic() < Round.advanced_at + HANG_S, self.describe()
            time.sleep(0.5)
        Round.advanced_at = time.monotonic()

    def describe(self):
        """Return the size and checksum of each file in the cards, the library and each mount's inbox, on one line."""
        trees = {
            "cards": [*self.cards, self.last],
            "library": self.library(),
            "inbox": [read_tree(mount / "inbox" / self.name) for mount in self.mounts],
        }
        parts = [f"{what}: {[summary(tree) for tree in some]}" for what, some in trees.items()]
        return f"{self.name}: folders: {[top.name for top in self.folders()]}; {'; '.join(parts)}"

    def folders(self):
        return sorted((self.mounts[0] / self.name).glob("*".join(os.path.splitext(self.folder))))

    def library(self):
        return [read_tree(top) for top in self.folders()]

    def is_right(self):
        found, expected = self.library(), [*self.cards, self.last]
        return all(found.count(card) == 1 for card in expected) and all(card in expected for card in found)


def main():
    phase, work, first, count = sys.argv[1], Path(sys.argv[2]), int(sys.argv[3]), int(sys.argv[4])
    rounds = [Round(work, [Path(mount) for mount in sys.argv[5:]], seed) for seed in range(first, first + count)]
    with ThreadPoolExecutor(count) as pool:
        list(pool.map(getattr(Round, phase), rounds))


main()
