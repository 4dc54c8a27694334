"""Programs on all mounts that share a file under a lock."""
import fcntl
import os
import threading

from descriptor import write_all
from file_operations import existing
from world import require

RECORDS = 3


def append_under_locks(world, dice):
    """Each mount appends at the size that it sees under the lock, so a missed write shortens the file."""
    require(not world.was_metadata_full)  # What a failure leaves of several writes is not modelled.
    path = existing(world, dice)
    require(not world.model.files[path].writers)
    mounts, lock = world.machine.mounts, dice.choice((fcntl.flock, fcntl.lockf))
    if len(mounts) == 1:
        mounts, lock = mounts * 2, fcntl.flock  # Threads share the locks of lockf().
    old = world.model.files[path].data
    count = RECORDS * len(mounts)
    record = dice.randbytes(dice.choice((10, 30_000)))
    require(world.model.unused_size(len(old) + count * len(record)) == len(old) + count * len(record))
    world.await_agreement(mounts[-1])
    for _ in range(count):
        file = world.model.write(path, world.model.files[path].data + record)
    errors = []

    def append(mount):
        try:
            with open(world.path(path, mount), 'r+b', buffering=0) as f:
                for _ in range(RECORDS):
                    lock(f, fcntl.LOCK_EX)
                    f.seek(0, os.SEEK_END)
                    write_all(f.fileno(), record)
                    lock(f, fcntl.LOCK_UN)
        except OSError as error:
            errors.append(error)
    threads = [threading.Thread(target=append, args=(mount,)) for mount in mounts]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()
    if errors:
        raise errors[0]
    file.durable = file.data
    world.await_agreement(mounts[-1])
