/* player: counts the video that arrives and the video that is played. */
#include "fs/admin/bench/player.h"
#include "common/base/clock.h"

void player_open(struct player *p, double bytes_per_s, int64_t now_ns)
{
    *p = (struct player){
        .bytes_per_s = bytes_per_s, .open_ns = now_ns, .now_ns = now_ns, .start_ns = -1
    };
}

/* Show pictures until now, or until the buffer is empty. */
static void player_advance(struct player *p, int64_t now_ns)
{
    double seconds = (double)(now_ns - p->now_ns) / (double)VS_NS_PER_S;
    double buffered_s = (p->bytes - p->played) / p->bytes_per_s;
    double shown_s = seconds < buffered_s ? seconds : buffered_s;

    if (p->start_ns >= 0 && !p->is_playing) {
        p->rebuffer_ns += now_ns - p->now_ns;
        p->buffer_area += buffered_s * (double)(now_ns - p->now_ns);
    }
    if (p->is_playing) {
        p->played += shown_s * p->bytes_per_s;
        p->buffer_area += (buffered_s - shown_s / 2) * shown_s * (double)VS_NS_PER_S;
    }
    if (p->is_playing && seconds > buffered_s) {
        p->is_playing = false;
        p->rebuffers++;
        p->rebuffer_ns += (int64_t)((seconds - buffered_s) * (double)VS_NS_PER_S);
    }
    p->now_ns = now_ns;
}

int64_t player_next_read_ns(const struct player *p, uint64_t len)
{
    double too_much = p->bytes - p->played + (double)len - PLAYER_BUFFER_S * p->bytes_per_s;

    if (!p->is_playing || too_much <= 0)
        return p->now_ns;
    return p->now_ns + (int64_t)(too_much / p->bytes_per_s * (double)VS_NS_PER_S);
}

void player_receive(struct player *p, uint64_t len, int64_t now_ns)
{
    player_advance(p, now_ns);
    p->bytes += (double)len;
    if (p->is_playing || p->bytes - p->played < PLAYER_START_S * p->bytes_per_s)
        return;
    p->is_playing = true;
    if (p->start_ns < 0)
        p->start_ns = now_ns - p->open_ns;
}

void player_close(struct player *p, int64_t now_ns)
{
    player_advance(p, now_ns);
}

double player_mean_buffer_s(const struct player *p)
{
    int64_t ns = p->now_ns - p->open_ns - p->start_ns;

    return p->start_ns >= 0 && ns > 0 ? p->buffer_area / (double)ns : 0;
}
