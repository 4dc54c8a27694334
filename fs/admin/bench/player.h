/* player: when a video player reads, and when its picture stands still.
 *
 * A player starts its picture once it has PLAYER_START_S of video, and reads ahead until its buffer
 * holds PLAYER_BUFFER_S. When the buffer runs empty, the picture stands still (rebuffering) until
 * there are PLAYER_START_S again.
 *
 * Pure: times are arguments. Threads: one per player. */
#ifndef VS_FS_ADMIN_BENCH_PLAYER_H
#define VS_FS_ADMIN_BENCH_PLAYER_H

#include <stdint.h>

#define PLAYER_START_S  2
#define PLAYER_BUFFER_S 5

struct player {
    double bytes_per_s;
    double bytes, played;    /* of video: received; shown until now_ns */
    int64_t open_ns, now_ns; /* now_ns: of the last step */
    bool is_playing;
    int64_t start_ns;   /* from opening the film to the first picture; -1: there was none yet */
    unsigned rebuffers; /* how often the picture stood still */
    int64_t rebuffer_ns;
    double buffer_area; /* seconds of buffer x nanoseconds, since the first picture */
};

void player_open(struct player *p, double bytes_per_s, int64_t now_ns);
/* When the buffer has room for `len` more bytes. */
int64_t player_next_read_ns(const struct player *p, uint64_t len);
/* `len` bytes of video have arrived. */
void player_receive(struct player *p, uint64_t len, int64_t now_ns);
/* The film is closed: count until now. */
void player_close(struct player *p, int64_t now_ns);
/* Mean seconds of video in the buffer since the first picture. */
double player_mean_buffer_s(const struct player *p);

#endif
