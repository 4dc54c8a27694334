#!/usr/bin/env bash
# Videos as people have them, in a real Chromium with sign-in: audio that needs conversion, subtitles, codecs that the
# browser lacks, damaged timestamps, names that are not UTF-8; URLs, positions and the next episode.
. "$(dirname "$0")/../lib.sh"

for program in chromium chromedriver; do
    command -v $program >/dev/null || skip "$program is missing: apt-get install chromium chromium-driver"
done

ff() { ffmpeg -nostdin -v error "$@"; }
srt() { printf '1\n00:00:00,000 --> 00:00:20,000\n%s\n\n2\n00:01:10,000 --> 00:01:29,000\n%s\n' "$@"; }
H264=(-c:v libx264 -preset ultrafast -pix_fmt yuv420p -g 25)

# The tone tells the track and the time: 440 Hz and, after a minute, 880 Hz; 1760 Hz in the second track.
make_film "$WORK/long.mkv" ff -f lavfi -i gradients=size=320x180:rate=5:duration=90:seed=7:c0=teal:c1=navy \
    -f lavfi -i "aevalsrc='sin(2*PI*t*if(lt(t,60),440,880))/4':d=90:s=32000" -f lavfi -i sine=1760:d=90:r=32000 \
    -map 0 -map 1 -map 2 "${H264[@]}" -c:a:0 ac3 -ac:a:0 6 -c:a:1 aac -b:a:1 24k \
    -metadata:s:a:0 language=eng -metadata:s:a:1 language=fra
make_film "$WORK/short.mkv" ff -f lavfi -i testsrc=size=160x90:rate=25:duration=3 -f lavfi -i sine=440:d=3 "${H264[@]}" -c:a aac
long=$WORK/long.mkv short=$WORK/short.mkv

vs_mount
cd "$MNT"
mkdir -p Audio Codecs Damaged "Harbour/Season 1" "Harbour/Season 2" $'Vid\xe9os'
ff -i "$long" -map 0 -c copy Audio/two.mp4
ff -i "$short" -c:v copy -c:a dca -strict -2 Audio/dts.mkv
ff -i "$short" -c:v copy -c:a flac Audio/flac.mkv
ff -i "$short" -vn Audio/song.mp3

srt '<i>The tide is turning.</i>' 'Late & <img src=x onerror=alert(1)> 1 < 2' >"$WORK/embedded.srt"
episode="Harbour/Season 1/Harbour S01E09"
ff -i "$long" -i "$WORK/embedded.srt" -map 0 -map 1 -c copy -metadata:s:s language=eng "$episode.mkv"
srt 'Привет, как твои дела?' 'Пока' | iconv -t CP1251 >"$episode.ru.srt"
srt 'Où est le café ?' 'Voilà' | iconv -t CP1252 | tr '\n' '\r' >"$episode.srt"
srt 'Właśnie się śmieję, proszę usiąść.' 'Zażółć gęślą jaźń.' | iconv -t ISO-8859-2 >"$episode.pl.srt"
srt 'Grüße' 'Tschüss' | ff -f srt -i pipe: -f ass - | iconv -t UTF-16 >"$episode.de.ass"
printf '\xef\xbb\xbfWEBVTT\n\n00:00.000 --> 00:20.000\n&lt;script&gt;¡Hola!\n' >"$episode.es.vtt"
ff -i "$short" -i "$WORK/embedded.srt" -t 3 -c copy -c:s mov_text -metadata:s:s language=eng "Harbour/Season 1/Harbour S01E10.mp4"
cp "$short" "Harbour/Season 2/Harbour S02E01.mkv"

make_film "$WORK/phone.mp4" ff -i "$short" -t 1 -c:v libx265 -preset ultrafast -x265-params log-level=none -tag:v hvc1 -c:a copy
cp "$WORK/phone.mp4" Codecs/
ff -i "$short" -t 1 -c:v libtheora -c:a libvorbis Codecs/theora.ogv
ff -i "$short" -t 1 -c:v mpeg2video Codecs/dvd.mpg
ff -i "$short" -c:v libvpx -deadline realtime -c:a libvorbis -f webm Codecs/vp8.mkv

ff -i "$short" -c copy "$WORK/whole.ts"
python3 -c 'import sys; d = sys.stdin.buffer.read()  # without the packets of the audio track
sys.stdout.buffer.write(b"".join(d[i:i + 188] for i in range(0, len(d), 188) if (d[i + 1] & 31, d[i + 2]) != (1, 1)))' \
    <"$WORK/whole.ts" >Damaged/mute.ts
# With B-frames, each loop repeats an audio timestamp.
make_film "$WORK/b-frames.mp4" ff -f lavfi -i testsrc=size=160x90:rate=30:duration=6 -f lavfi -i sine=d=6.3:r=48000 \
    "${H264[@]}" -preset veryfast -threads 1 -c:a aac
ff -stream_loop 1 -i "$WORK/b-frames.mp4" -c copy Damaged/looped.mkv
# A loss of signal: the stream breaks off inside a keyframe, which the browser rejects.
ff -i "$WORK/b-frames.mp4" -c copy "$WORK/signal.ts"
mapfile -t keyframes < <(ffprobe -v error -select_streams v -show_entries packet=pos,flags -of csv=p=0 "$WORK/signal.ts" | sed -n 's/,K.*//p')
{ head -c $((keyframes[2] + 188)) "$WORK/signal.ts" && tail -c "+$((keyframes[4] + 1))" "$WORK/signal.ts"; } >Damaged/dropout.ts
ff -i "$long" -t 5 -i "$long" -map 0:v -map 1:a:1 -c copy Damaged/short-audio.mkv
ff -i "$long" -ss 1 -map 0:v -map 0:a:1 -c copy -copyinkf Damaged/late-keyframe.ts
ff -i "$short" -c copy "$WORK/short.mp4"
head -c 2000 "$WORK/short.mp4" >Damaged/truncated.mp4

cp "$WORK/short.mp4" $'Vid\xe9os/Caf\xe9 50% #1 a+b.mp4'
srt 'Un' 'Deux' >$'Vid\xe9os/Caf\xe9 50% #1 a+b.srt'
cp "$short" $'Vid\xe9os/Th\xe9.mkv'
cd /

"$VSTACKFS" web-user add anna --role administer --web-users "$WORK/users" <<<'correct horse'
"$VSTACKFS" web "$MNT" --listen 127.0.0.1:0 --web-users "$WORK/users" >"$WORK/ready" 2>"$WORK/web.log" &
await "$PATIENCE_S" grep -q 'ready on' "$WORK/ready"

PYTHONPATH=$ROOT/tests/e2e python3 "$ROOT/tests/e2e/web_playback.py" "http://$(sed 's/.* //' "$WORK/ready")" "$WORK"
await "$PATIENCE_S" grep -q 'Damaged/truncated.mp4: .*moov atom not found' "$WORK/web.log"
! grep -v truncated.mp4 "$WORK/web.log" | grep 'not converted' || fail "a video that played was logged as a failure"
