"""The rules of consent, of advice and of the sandbox. A test that accepts everything would find nothing."""
import os
import pickle
import subprocess
import tempfile
import time
import unittest
import uuid

import sandbox
from advice import advised_commands, deletable_paths
from catalog import parse_call, parse_help
from disk import Disk
from ledger import DAY_S, Intent, Ledger, Library, Location, Place

VIDEO = 101
HANG_S = 600


class Consent(unittest.TestCase):
    def setUp(self):
        self.ledger = Ledger()
        self.library = self.ledger.libraries['lib'] = Library(tolerance=2, directories={'': 1, 'archive': 2})
        self.step(lib=['archive/a'])

    def step(self, intent=None, remounted=(), held=(), **paths):
        listings = {store: {Place(VIDEO, store, path) for path in paths.get(store, [])} for store in ('lib', 'usb')}
        self.ledger.record([intent or Intent()], listings, held, remounted)

    def mirror(self):
        self.step(Intent(mirror=Location('usb', '')), lib=['archive/a'], usb=['archive/a'])

    def assert_due_for(self, days):
        self.assertIn(VIDEO, self.ledger.due((days - 1) * DAY_S))
        self.assertNotIn(VIDEO, self.ledger.due(days * DAY_S))

    def test_a_copy_that_vanishes_elsewhere_is_still_owed(self):
        self.step(Intent([Location('lib', 'other')]))
        self.assertEqual(self.ledger.vanished(), {VIDEO})

    def test_a_deletion_is_a_claim_on_the_trash(self):
        self.step(Intent([Location('lib', 'archive')]))
        self.assert_due_for(7)

    def test_the_policy_hold_has_no_deadline(self):
        self.library.policies[2] = 'hold'
        self.step(Intent([Location('lib', 'archive')]))
        self.assertIn(VIDEO, self.ledger.due(10000 * DAY_S))

    def test_deleting_one_of_two_copies_gives_up_nothing(self):
        self.step(lib=['archive/a'], usb=['b'])
        self.step(Intent([Location('lib', '')]), usb=['b'])
        self.assertIn(VIDEO, self.ledger.owed)

    def test_the_leftover_of_a_killed_import_is_no_second_copy(self):
        self.step(usb=['a'], lib=['.vstackfs-1763383a07cb2549.part'])
        self.step(lib=['.vstackfs-1763383a07cb2549.part'])
        self.assertEqual(self.ledger.vanished(), {VIDEO})

    def test_the_copy_of_a_mirror_is_claimed_but_not_owned(self):
        self.mirror()
        self.step(Intent([Location('lib', '')]), usb=['archive/a'])
        self.assert_due_for(30)

    def test_a_move_onto_the_copy_of_a_mirror_is_no_consent(self):
        self.mirror()
        self.step(usb=['archive/a'])
        self.step(Intent(mirror=Location('usb', '')))
        self.assertEqual(self.ledger.vanished(), {VIDEO})

    def test_a_mirror_does_not_owe_what_the_user_has_moved_out_of_it(self):
        self.mirror()
        self.step(Intent([Location('lib', '')]), usb=['archive/a'])
        self.step(lib=['b'])
        self.step(Intent([Location('lib', '')]))
        self.assert_due_for(7)

    def test_an_undo_aims_only_at_newer_copies(self):
        self.step(Intent([Location('lib', '')], newer_than=60))
        self.assertEqual(self.ledger.vanished(), {VIDEO})

    def test_too_many_destroyed_disks_forfeit_the_library(self):
        for tolerance, is_owed in ((0, True), (-1, False)):
            self.library.tolerance = tolerance
            self.ledger.enforce_budget('lib')
            self.assertEqual(VIDEO in self.ledger.owed, is_owed)

    def test_a_mirror_answers_for_a_lost_library(self):
        self.mirror()
        self.library.tolerance = -1
        self.ledger.enforce_budget('lib')
        self.assertIn(VIDEO, self.ledger.owed)

    def test_a_file_without_a_name_is_owed_during_a_deletion_hold(self):
        self.step(remounted={'lib'}, held={'lib'})
        self.step(Intent([Location('lib', '')]), held={'lib'})
        self.assertEqual((self.ledger.owed, self.ledger.vanished()), ({VIDEO}, set()))
        self.step()
        self.assertEqual(self.ledger.vanished(), {VIDEO})


class Advice(unittest.TestCase):
    NAMES = ('status', 'gc', 'node remove', 'undo')

    def test_commands_end_where_the_sentence_continues(self):
        message = ('vstackfs: n2 is being drained; `vstackfs status` shows it; then run vstackfs node remove n2.\n'
                   'vstackfs gc --yes releases the hold (or vstackfs undo --since TIME). vstackfs is running')
        self.assertEqual(advised_commands(message, self.NAMES),
                         [['status'], ['node', 'remove', 'n2'], ['gc', '--yes'], ['undo', '--since', 'TIME']])

    def test_what_may_be_deleted(self):
        message = 'n2 was removed; its directory may be deleted\n/var/old can be deleted. To start over: rm -r /var/x'
        self.assertEqual(deletable_paths(message, {'n2': '/mnt/disk2'}), ['/var/old', '/var/x', '/mnt/disk2'])


class Catalog(unittest.TestCase):
    def test_a_new_command_is_known_from_its_help(self):
        command = parse_help('node burn', 'x\n\nUsage: vstackfs node burn [OPTION]... ID [DIR]...\n\n'
                             'Options:\n  --fuel KIND   Text that\n                -goes on.\n  --now\n  --help  x\n\n'
                             'Examples:\n  vstackfs node burn --now n1\n')
        self.assertEqual((command.options, command.examples), ({'--fuel': 'KIND', '--now': None}, [['--now']]))
        self.assertEqual([(each.placeholder, each.is_optional) for each in command.operands],
                         [('ID', False), ('DIR', True)])
        words = ['vstackfs', 'node', 'burn', '--fuel', 'oil', 'n1']
        self.assertEqual(parse_call({command.name: command}, words[1:]).words(), words)


def in_sandbox(function):
    with tempfile.TemporaryDirectory() as root, tempfile.TemporaryFile() as result:
        os.waitpid(sandbox.start(function, root, {}, result, limit_s=HANG_S), 0)
        result.seek(0)
        return pickle.load(result)


class Sandbox(unittest.TestCase):
    def test_operands_outside_the_world_are_refused(self):
        for word in ('/', '/usr', '/mnt/../run/test', '../../etc', 'cache-dir=/tmp', 'https://example.org/x',
                     's3+http://192.0.2.1/films', '192.0.2.1:80'):
            self.assertRaises(sandbox.OutsideSandbox, sandbox.check_operand, word)
        for word in ('/mnt/videos', '/var/lib/vstack', 'n1', 'rs:3+2', 'http://127.0.0.1:9', '127.0.0.1:0'):
            sandbox.check_operand(word)

    def test_no_command_runs_on_the_host(self):
        self.assertRaises(sandbox.OutsideSandbox, sandbox.check_command, ['rm', '/mnt/videos'])

    def test_the_host_is_out_of_reach(self):
        def look():
            with open('/proc/net/dev') as table:
                interfaces = [line.split(':')[0].strip() for line in table if ':' in line]
            namespaces = [os.readlink('/proc/self/ns/' + name) for name in ('mnt', 'pid', 'net')]
            writable = [path for path, *_ in sandbox.mounts() if not os.statvfs(path).f_flag & os.ST_RDONLY]
            writable += [path for path in ['/proc/sys/vm/drop_caches'] if os.access(path, os.W_OK)]
            return os.path.exists(__file__), os.path.exists('/var'), 'lo' in interfaces, namespaces, writable

        sees_source, sees_var, has_loopback, namespaces, writable = in_sandbox(look)
        self.assertEqual((sees_source, sees_var, has_loopback, writable), (False, False, True, ['/', '/proc']))
        self.assertFalse(set(namespaces) & {os.readlink('/proc/self/ns/' + name) for name in ('mnt', 'pid', 'net')})

    def test_a_frozen_disk_is_released(self):
        def leave_writer_on_frozen_disk():
            disk = Disk('', 'var', 64 << 20, image)
            disk.freeze()
            subprocess.Popen(['touch', disk.path + '/file'])

        def is_attached():
            return image in subprocess.run(['losetup', '--all'], capture_output=True, text=True, check=True).stdout

        image, deadline = f'/run/{uuid.uuid4()}.img', time.monotonic() + HANG_S
        in_sandbox(leave_writer_on_frozen_disk)
        while is_attached():  # The kernel unmounts in the background.
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)


if __name__ == '__main__':
    unittest.main()
