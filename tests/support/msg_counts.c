/* msg_counts: see the header. */
#include "tests/support/msg_counts.h"

#include "common/base/clock.h"
#include "meta/replica/reg_coord.h"

#include <unistd.h>

#define LOST_NS (2 * VS_NS_PER_MS * REG_COORD_ASK_MS)

#define MESSAGES(kind, way) "vstack_px_messages_total{kind=\"" kind "\",way=\"" way "\"}"

struct msg_counts msg_counts_settled(msg_sum_fn *sum, void *arg, uint64_t lost)
{
    int64_t end_ns = vs_now_ns(&vs_clock_system) + LOST_NS;

    for (;;) {
        bool is_late = vs_now_ns(&vs_clock_system) >= end_ns;
        uint64_t asks = sum(arg, MESSAGES("asks", "out"));
        uint64_t answers = sum(arg, MESSAGES("answers", "in"));
        uint64_t own_asks = sum(arg, MESSAGES("asks", "own"));
        uint64_t own_answers = sum(arg, MESSAGES("answers", "own"));

        if (is_late || (asks <= answers + lost && own_asks == own_answers))
            return (struct msg_counts){ .wire = asks + answers,
                                        .own = own_asks + own_answers,
                                        .lost = asks > answers ? asks - answers : 0,
                                        .questions =
                                            sum(arg, "vstack_meta_op_seconds_count{op=\"reg_") };
        usleep(1000);
    }
}

struct msg_counts msg_counts_since(const struct msg_counts *before, const struct msg_counts *now)
{
    return (struct msg_counts){ .wire = now->wire - before->wire,
                                .own = now->own - before->own,
                                .lost = now->lost - before->lost,
                                .questions = now->questions - before->questions };
}
