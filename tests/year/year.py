"""One year: its calendar, and what the owner does about an alarm."""
import collections
import contextlib
import json
import os

import activities
import disasters
from home import LIBRARY, MIRROR, files_below, read
from machine import DAY_S, Violation
from world import NotNow

HOLIDAY_DAYS, FULL_DAYS, CAMERA_DAYS = 10, 6, 30
NEARLY_FULL_BYTES = 200 << 20  # The trash yields below 256 MiB.
KEPT_DAYS = 365  # by the trash, and by the mirror, whose disk has the space
KEPT_DAYS_MAX = KEPT_DAYS + 2 * HOLIDAY_DAYS + disasters.CORRUPTION_DAYS


def do(home, activity):
    home.say(activity.__name__)
    home.done_today.append(activity.__name__)
    with contextlib.suppress(NotNow):
        activity(home)


def do_listed(home, activity):
    do(home, activity)
    if not home.wait_until(home.new_alerts):
        return
    home.record.listed_alarms.append(activity.__name__)
    home.must(*home.remedy('release'))
    if faults := home.faults():
        raise Violation('one command did not end an alarm', faults)


def take_holiday(home):
    """The timer of the mirror catches up some minutes after the boot."""
    home.must('vstackfs', 'umount', LIBRARY)
    home.host.set_clocks(HOLIDAY_DAYS * DAY_S)
    home.day += HOLIDAY_DAYS
    home.boot()
    for _ in range(4):
        home.pass_hours(0.05)
    home.check()
    home.run_mirror()


def fill_disks(home):
    for disk in home.disks:
        space = os.statvfs(disk)
        with open(disk + '/other-data', 'wb') as file:
            os.posix_fallocate(file.fileno(), 0, space.f_bavail * space.f_frsize - NEARLY_FULL_BYTES)


def free_disks(home):
    for disk in home.disks:
        os.unlink(disk + '/other-data')


class Year:
    def __init__(self, home, disaster):
        self.home, self.disaster, self.days = home, disaster, home.settings.days
        self.holiday = home.dice.randrange(self.days // 4, self.days // 3)
        self.disaster_day = home.dice.randrange(self.holiday + HOLIDAY_DAYS + 1, self.days - disasters.CORRUPTION_DAYS)
        # The cameras make most of the changes, so they run only in the weeks around the holiday.
        self.camera_days = range(self.holiday - CAMERA_DAYS // 2, self.holiday + HOLIDAY_DAYS + CAMERA_DAYS // 2)
        self.plans = collections.defaultdict(list)
        at_home = [day for day in range(2, self.days) if not self.holiday <= day < self.holiday + HOLIDAY_DAYS]
        for activity, times in activities.TIMES_A_YEAR.items():
            for day in home.dice.sample(at_home, max(2, times * self.days // 365)):
                self.plans[day].append(activity)
        calm = [day for day in at_home if not 0 <= day - self.disaster_day <= disasters.CORRUPTION_DAYS]
        self.listed = dict(zip(home.dice.sample(calm, len(activities.LISTED)), activities.LISTED))
        full = home.dice.randrange(len(at_home) - FULL_DAYS)
        self.plans[at_home[full]].append(fill_disks)
        self.plans[at_home[full + FULL_DAYS]].append(free_disks)

    def live_day(self):
        home = self.home
        home.done_today = []
        if home.day in self.listed:
            do_listed(home, self.listed[home.day])
        for quarter in range(4):
            if home.day in self.camera_days:
                activities.record_frames(home)
            if home.day in self.camera_days and quarter == 0:
                activities.record_slow_ring(home)
            planned = self.plans[home.day][quarter::4]
            for activity in planned:
                do(home, activity)
            home.pass_hours(6)
            if planned or quarter == 3:
                home.check()
        if home.day == self.camera_days[-1]:  # Its last frames would only slow down each mirror run.
            home.must('vstackfs', 'export', '--move', '--yes', activities.CAMERA, activities.OUTSIDE)
        home.run_mirror()
        home.day += 1

    def live_disaster(self):
        """Life goes on meanwhile, but leaves the damaged files alone."""
        home, record, lost = self.home, self.home.record, {}
        home.expects_alarm, home.damaged, record.disaster = True, lost, self.disaster.__name__
        for day, _ in enumerate(self.disaster(home, lost)):
            if day == 0:
                record.is_caught = home.wait_until(home.new_alerts)
                home.run_mirror()
            else:
                home.await_alarm(next(reversed(lost)))
                self.live_day()
        if record.is_caught and home.settings.has_mirror:
            self.check_mirror_has(path for path in lost if path.endswith('.mkv'))
        others = {path: read(path) for path in files_below(activities.FAMILY, '.mkv') if path not in lost}
        home.say_alarms()
        if undo := home.remedy('undo'):
            home.say(home.run(*(word for word in undo if word != '--dry-run')).output)
        wrong = [path for path, data in (others | lost).items() if not os.path.exists(path) or read(path) != data]
        home.say(f'after {undo}, these files are wrong: {wrong}')
        record.is_remedied = not wrong
        if release := home.remedy('release'):
            home.must(*release)
        home.pass_hours(1)
        home.run_mirror()
        home.new_alerts()
        home.expects_alarm, home.damaged = False, {}

    def check_mirror_has(self, paths):
        for path in paths:
            copy = MIRROR + path[len(LIBRARY):]
            if not os.path.exists(copy) or read(copy) != self.home.damaged[path]:
                raise Violation('the disaster has reached the mirror', path)

    def deleted_episodes(self):
        entries = json.loads(self.home.must('vstackfs', 'trash', 'ls', '--json', activities.TV))['entries']
        # During a hold, deleted directories stay listed, because the path of a held file may lead through them.
        return [entry for entry in entries if 'hold' not in entry and entry['type'] != 'directory']

    def check_expiry(self):
        """Keeping everything would raise no alarm either. So the library runs on, unused, until all is due."""
        home = self.home
        if home.settings.has_mirror and len(os.listdir(MIRROR + '/.vstackfs-mirror/kept')) > KEPT_DAYS_MAX:
            raise Violation('the mirror does not expire', MIRROR)
        home.write(activities.TV + '/last.mkv', home.video())
        os.unlink(activities.TV + '/last.mkv')
        for week in range(KEPT_DAYS_MAX // 7):
            if week == KEPT_DAYS // 7 and not self.deleted_episodes():
                raise Violation('the trash does not keep a year', activities.TV)
            home.pass_hours(7 * 24)
        if not home.wait_until(lambda: not self.deleted_episodes()):
            raise Violation('the trash does not expire', self.deleted_episodes())

    def live(self):
        home = self.home
        activities.import_card(home, clips=activities.MANY)
        activities.deliver_wedding(home)
        while home.day < self.days:
            if home.day == self.holiday:
                take_holiday(home)
            if home.day == self.disaster_day:
                self.live_disaster()
            self.live_day()
        self.check_expiry()
