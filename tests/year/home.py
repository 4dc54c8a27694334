"""The machine of the year test: a library with the shipped defaults, an archive, a mirror, and a receiver of alerts."""
import json
import os
import shlex
import time
from dataclasses import dataclass, field

from host import HOUR_S, TICK_S, Host
from machine import DAY_S, Violation
from world import Dice

LIBRARY, MIRROR, OUTSIDE = '/mnt/videos', '/mnt/usb', '/mnt/laptop'
ALERT_COMMAND, ALERTS, LISTING = '/var/etc/alert', '/var/alerts', '/var/trash.json'
SPACE_CAUSES = {'node_full'}
FOLDERS = ('archive', 'family', 'tv', 'downloads', 'camera', 'dashcam', 'studio', 'backups')
SMALL_BYTES = 2000
BACKGROUND_S = 31  # The alerts look every 30 s.


@dataclass
class Record:
    false_alarms: list = field(default_factory=list)  # of the status, each of which the owner has ended
    listed_alarms: list = field(default_factory=list)
    alerts: list = field(default_factory=list)  # without a disaster or a listed activity
    failed_mirror_runs: list = field(default_factory=list)
    disaster: str = ''
    is_caught: bool = False
    is_remedied: bool = False
    error: str = ''


def files_below(folder, suffix=''):
    return sorted(f'{parent}/{name}' for parent, _, names in os.walk(folder) for name in names if name.endswith(suffix))


def read(path):
    with open(path, 'rb') as file:
        return file.read()


class Home:
    def __init__(self, settings, seed):
        self.settings, self.seed, self.dice, self.record = settings, seed, Dice(seed), Record()
        self.host = Host(settings)
        self.disks = [self.host.add_disk(f'disk{number}').path for number in range(1, 6)]
        self.host.add_disk('usb')
        self.day = self.count = self.alerts_read = self.ring_segments = 0
        self.damaged = {}  # during a disaster: the former content by path
        self.expects_alarm = False
        self.done_today = []
        for folder in (LIBRARY, OUTSIDE):
            os.mkdir(folder)
        self.write(ALERT_COMMAND, f'#!/bin/bash\necho "$(tr -d "\\n")" >>{ALERTS}\n'.encode())
        os.chmod(ALERT_COMMAND, 0o700)
        self.write(ALERTS, b'')
        self.boot()
        for folder in FOLDERS:
            os.mkdir(f'{LIBRARY}/{folder}')
        self.must('vstackfs', 'trash', 'policy', LIBRARY + '/archive', 'hold')

    # ---- commands and files ----

    def say(self, text):
        if self.settings.verbose:
            print(f'seed {self.seed}, day {self.day}: {text}')

    def run(self, *words):
        return self.host.run(list(words), self.settings.patience, hurry_after_s=self.settings.patience)

    def must(self, *words):
        result = self.run(*words)
        if result.code != 0:
            raise Violation('a command failed', f'day {self.day}: {" ".join(words)}: {result.output}')
        return result.output

    def number(self):
        self.count += 1
        return self.count

    def video(self, kind='full'):
        """Return a video that differs from all others."""
        data = self.settings.videos[kind]
        return data[:-2000] + self.number().to_bytes(4, 'big') + data[-1996:]

    def small(self):
        return self.dice.randbytes(SMALL_BYTES + self.dice.randrange(SMALL_BYTES // 4))

    def write(self, path, data, age_days=None):
        os.makedirs(os.path.dirname(path), exist_ok=True)
        with open(path, 'wb') as file:
            file.write(data)
            file.flush()
            if age_days is not None:
                os.utime(file.fileno(), (self.host.now() - age_days * DAY_S,) * 2)

    # ---- time ----

    def boot(self):
        disks = [word for disk in self.disks for word in ('--disk', disk)]
        self.must('vstackfs', '--data', '/var/lib/vstack', *disks, '--alert-command', ALERT_COMMAND, LIBRARY)

    def await_descriptions(self):
        """The hurried clock also shortens the mount's own timeout, so the limit is kept here."""
        deadline = time.monotonic() + self.settings.patience
        while not (response := self.wait_media())['ok']:
            assert time.monotonic() < deadline, response

    def wait_media(self):
        with open(LIBRARY + '/.vstack/control', 'r+b', buffering=0) as control, self.host.hurried(0.2):
            control.write(b'{"command":"wait-media"}')
            return json.loads(control.read(4096))

    def pass_hours(self, hours):
        """The background work gets half a minute of them."""
        self.await_descriptions()
        self.host.set_clocks(int(hours * HOUR_S), BACKGROUND_S)
        time.sleep(TICK_S * 1.25)

    def wait_until(self, condition):
        """Return whether it comes true within an hour."""
        for _ in range(100):
            if condition():
                return True
            self.pass_hours(0.01)
        return False

    # ---- the oracle ----

    def faults(self):
        problems = json.loads(read(LIBRARY + '/.vstack/status'))['problems']
        return [problem for problem in problems if problem['state'] != 'ok' and problem['cause'] not in SPACE_CAUSES]

    def remedy(self, word):
        """Return the command with this word that `status` prints."""
        commands = [remedy.get('command', '') for problem in self.faults() for remedy in problem['remedies']]
        return next((shlex.split(command) for command in commands if word in command.split()), None)

    def await_alarm(self, path):
        """A replaced video is judged a moment after its description. Only then does a mirror keep its copy in place."""
        deadline = time.monotonic() + self.settings.patience
        command = ('vstackfs', 'trash', 'ls', '--json', path)
        while not any('alarm' in entry for entry in json.loads(self.must(*command))['entries']):
            if time.monotonic() > deadline:
                raise Violation('damage raises no alarm', path)
            self.pass_hours(0.01)

    def new_alerts(self):
        lines = read(ALERTS).splitlines()
        alerts, self.alerts_read = [json.loads(line) for line in lines[self.alerts_read:]], len(lines)
        return [alert['cause'] for alert in alerts if alert['state'] != 'ok' and alert['cause'] not in SPACE_CAUSES]

    def say_alarms(self):
        if not self.settings.verbose:
            return
        self.must('bash', '-c', f'vstackfs trash ls --json {LIBRARY} >{LISTING}')  # It is too long for must().
        for entry in json.loads(read(LISTING))['entries']:
            if 'alarm' in entry:
                self.say(f'alarm: {json.dumps(entry)}')

    def check(self):
        """The owner ends each false alarm, so that the next one counts too."""
        if self.expects_alarm:
            return
        self.record.alerts += [f'day {self.day}: {cause}' for cause in self.new_alerts()]
        if faults := self.faults():
            self.record.false_alarms.append(f'day {self.day}, after {", ".join(self.done_today)}: {faults[0]["title"]} '
                                            f'({faults[0].get("place")}). {faults[0].get("consequence")}')
            self.say(self.record.false_alarms[-1])
            self.say_alarms()
            self.must('vstackfs', 'trash', 'release')

    def run_mirror(self):
        if not self.settings.has_mirror:
            return
        result = self.run('vstackfs', 'mirror', LIBRARY, MIRROR)
        if result.code != 0 and not self.expects_alarm:
            self.record.failed_mirror_runs.append(f'day {self.day}: {result.output}')
