"""What a household and a small studio do with their library. Nobody makes a mistake."""
import os
import shutil

from home import LIBRARY, OUTSIDE, files_below, read

ARCHIVE, FAMILY, TV, DOWNLOADS = (f'{LIBRARY}/{name}' for name in ('archive', 'family', 'tv', 'downloads'))
CAMERA, DASHCAM, STUDIO, BACKUPS = (f'{LIBRARY}/{name}' for name in ('camera', 'dashcam', 'studio', 'backups'))
MANY = 22  # files, which is enough for a mass change
SEASON_EPISODES, RING_SEGMENTS, FRAMES_PER_QUARTER = 8, 4, 6
FFMPEG = ('ffmpeg', '-nostdin', '-v', 'error', '-y')


def some_video(home, *folders):
    return home.dice.pick(path for folder in folders for path in files_below(folder, '.mkv')
                          if path not in home.damaged)


# ---- cards and phones ----

def import_card(home, clips=2):
    card = f'{OUTSIDE}/card{home.number()}'
    for _ in range(clips):
        home.write(f'{card}/DCIM/clip{home.number()}.mkv', home.video(), age_days=home.dice.randrange(2, 90))
    home.must('vstackfs', 'import', '--move', card, FAMILY)


def upload_from_phone(home):
    name = f'family/phone/VID_{home.number()}.mkv'
    home.write(f'{LIBRARY}/inbox/{name}', home.video(), age_days=3)
    assert home.wait_until(lambda: os.path.exists(f'{LIBRARY}/{name}'))


def deliver_wedding(home):
    """Without --times, rsync writes every file again."""
    home.write(f'{OUTSIDE}/weddings/{home.number()}.mkv', home.video(), age_days=5)
    home.must('rsync', '-r', *home.dice.choice(([], ['--inplace'], ['--times'])), OUTSIDE + '/weddings', ARCHIVE)


def copy_again_with_interruption(home):
    """The cable is loose, and the owner repeats the copy at once."""
    path = some_video(home, home.dice.choice((FAMILY, ARCHIVE)))
    data = read(path)
    home.write(path, data[:len(data) * 2 // 3])
    home.await_descriptions()
    home.host.pause(2)
    home.write(path, data)


# ---- downloads ----

def download(home):
    path = f'{DOWNLOADS}/{home.number():05}.mkv'
    data = home.video()
    with open(path + '.part', 'wb') as file:
        for offset in (len(data) // 2, 0):
            os.pwrite(file.fileno(), data[offset:offset + (len(data) + 1) // 2], offset)
    os.rename(path + '.part', path)
    for seeded in files_below(DOWNLOADS, '.mkv')[:-3]:
        os.unlink(seeded)
    return path


def fetch_episode(home):
    """A season is deleted when it has been watched."""
    season = TV + '/Weekly/Season'
    if len(files_below(season, '.mkv')) == SEASON_EPISODES:
        home.must('rm', '-r', season)
    stem = f'{season}/E{home.number()}'
    home.write(stem + '.nfo', home.small())
    os.link(download(home), stem + '.mkv')


def upgrade_episode(home):
    path = some_video(home, TV)
    better = download(home)
    os.unlink(path)
    os.link(better, path)


# ---- cameras ----

def record_frames(home):
    """Four times a day. The camera keeps a day, and deletes the day before in one go."""
    for _ in range(FRAMES_PER_QUARTER):
        home.write(f'{CAMERA}/{home.day:03}/{home.number()}.jpg', home.small())
    for day in sorted(os.listdir(CAMERA))[:-2]:
        shutil.rmtree(f'{CAMERA}/{day}')


def record_ring(home):
    """The recorder is stopped within a segment. Only its first round takes time."""
    for number in range(RING_SEGMENTS):
        home.write(f'{DASHCAM}/ring{number}.mkv', home.video())
    home.pass_hours(0.1)
    source = OUTSIDE + '/road.mkv'
    home.write(source, home.video())
    seconds = 4 * home.dice.randrange(RING_SEGMENTS) + 2
    home.must(*FFMPEG, '-stream_loop', '20', '-i', source, '-t', str(seconds), '-c', 'copy',
              '-f', 'segment', '-segment_time', '4', '-segment_wrap', str(RING_SEGMENTS), '-reset_timestamps', '1',
              DASHCAM + '/ring%d.mkv')


def record_slow_ring(home):
    """Each day, a ring of two gets a segment. Once it has run for a while, some are short."""
    is_short = home.ring_segments >= 8 and home.dice.chance(0.2)
    home.write(f'{DASHCAM}/gate{home.ring_segments % 2}.mkv', home.video('short' if is_short else 'full'))
    home.ring_segments += 1


# ---- tidying and editing ----

def tag(home):
    home.must('mkvpropedit', some_video(home, FAMILY, TV), '--set', f'title=Title {home.number()}')


def transcode(home):
    path = some_video(home, FAMILY, TV)
    result = path[:-4] + '-new.mkv'
    home.must(*FFMPEG, '-i', path, '-c', 'copy', result)
    if home.dice.chance(0.5):
        os.unlink(path)
    os.rename(result, path)


def rename(home):
    path = some_video(home, FAMILY, TV)
    os.rename(path, f'{os.path.dirname(path)}/named {home.number()}.mkv')


def export_and_preview(home):
    home.write(STUDIO + '/export.mkv', home.video())
    home.pass_hours(0.02)
    home.write(STUDIO + '/export.mkv', home.video('short'))


def copy_and_deduplicate(home):
    """The family's videos are copied for a project. Some hours later, jdupes takes the space back."""
    home.must('cp', '-a', FAMILY + '/DCIM', STUDIO + '/footage')
    home.pass_hours(3)
    home.must('jdupes', '-rq', '--param-order', home.dice.choice(('-L', '-l', '-dN')), FAMILY, STUDIO + '/footage')
    home.pass_hours(0.1)
    home.check()
    shutil.rmtree(STUDIO + '/footage')


# ---- clients and backups ----

def browse(home):
    folder = home.dice.choice((ARCHIVE, ARCHIVE, FAMILY))
    home.write(f'{folder}/{home.dice.choice((".DS_Store", "Thumbs.db", "._weddings", "movie.nfo"))}', home.small())


def probe_write_access(home):
    home.write(ARCHIVE + '/write-test', b'')
    os.unlink(ARCHIVE + '/write-test')


def open_or_close_document(home):
    lock = ARCHIVE + '/.~lock.guests.ods#'
    if os.path.exists(lock):
        os.unlink(lock)
    else:
        home.write(lock, home.small())


def change_documents(home):
    for number in home.dice.sample(range(6), 3):
        home.write(f'{OUTSIDE}/documents/{number}.odt', home.small(), age_days=0)
    os.unlink(home.dice.pick(files_below(OUTSIDE + '/documents')))


def back_up_with_rsync(home):
    change_documents(home)
    home.must('rsync', '-a', '--delete', OUTSIDE + '/documents', BACKUPS)


def back_up_with_restic(home):
    restic = ('restic', '--quiet', '--no-cache', '--repo', BACKUPS + '/restic',
              '--password-file', OUTSIDE + '/password')
    if not os.path.exists(BACKUPS + '/restic'):
        home.write(OUTSIDE + '/password', b'correct horse')
        home.must(*restic, 'init')
        for name in os.listdir(BACKUPS + '/restic/data'):  # restic makes them again, and each costs every night.
            os.rmdir(f'{BACKUPS}/restic/data/{name}')
    change_documents(home)
    home.must(*restic, 'backup', OUTSIDE + '/documents')
    home.must(*restic, 'forget', '--keep-last', '1', '--prune')


def back_up_with_time_machine(home):
    """Its folder has the policy that the guide to sharing gives it."""
    bands = BACKUPS + '/TimeMachine/Mac.sparsebundle/bands'
    if not os.path.exists(bands):
        os.makedirs(bands)
        home.must('vstackfs', 'trash', 'policy', BACKUPS + '/TimeMachine', 'off')
    for number in range(MANY):
        with open(os.open(f'{bands}/{number:x}', os.O_RDWR | os.O_CREAT), 'r+b') as band:
            os.pwrite(band.fileno(), home.small(), home.dice.randrange(8000))


TIMES_A_YEAR = {
    import_card: 4, upload_from_phone: 6, deliver_wedding: 4, copy_again_with_interruption: 4,
    fetch_episode: 30, upgrade_episode: 6, record_ring: 5,
    tag: 6, transcode: 5, rename: 12, export_and_preview: 10, copy_and_deduplicate: 2,
    browse: 52, probe_write_access: 12, open_or_close_document: 8,
    back_up_with_rsync: 24, back_up_with_restic: 2, back_up_with_time_machine: 6,
}


# ---- what cannot be told from damage: each may raise one alarm, once a year ----

def delete_series(home):
    for number in range(MANY):
        home.write(f'{TV}/Box set/E{number}.mkv', home.video(), age_days=400)
    home.pass_hours(2)
    home.must('rm', '-r', TV + '/Box set')


def delete_from_archive(home):
    home.write(ARCHIVE + '/cancelled.mkv', home.video(), age_days=30)
    os.unlink(ARCHIVE + '/cancelled.mkv')


def trim_old_video(home):
    home.write(STUDIO + '/interview.mkv', home.video(), age_days=30)
    home.await_descriptions()
    home.write(STUDIO + '/interview.mkv', home.video('short'))


LISTED = (delete_series, delete_from_archive, trim_old_video)
