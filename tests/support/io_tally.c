/* Replaces four entries in a copy of the vtable. */
#include "tests/support/io_tally.h"

#include "common/base/cleanup.h"

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static const struct vs_io_ops *real;
static struct vs_io_ops counting;
static struct io_tally tally;
static const struct vs_file *head_file; /* where the last read or write ended */
static uint64_t head_offset;

static void count_transfer(const struct vs_file *f, uint64_t offset, uint64_t len, uint64_t *sum)
{
    VS_LOCK_SCOPE(&lock);

    tally.seeks += f != head_file || offset != head_offset;
    head_file = f;
    head_offset = offset + len;
    *sum += len;
}

static int64_t counting_pread(struct vs_file *f, void *dst, size_t len, uint64_t offset)
{
    count_transfer(f, offset, len, &tally.read_bytes);
    return real->pread(f, dst, len, offset);
}

static int counting_pwritev(struct vs_file *f, const struct iovec *iov, int iovcnt, uint64_t offset)
{
    uint64_t len = 0;

    for (int i = 0; i < iovcnt; i++)
        len += iov[i].iov_len;
    count_transfer(f, offset, len, &tally.written_bytes);
    return real->pwritev(f, iov, iovcnt, offset);
}

static void count_call(uint64_t *calls)
{
    VS_LOCK_SCOPE(&lock);

    (*calls)++;
}

static int counting_open(struct vs_io *io, const char *name, unsigned how, struct vs_file **ret)
{
    count_call(&tally.opens);
    return real->open(io, name, how, ret);
}

static int counting_fdatasync(struct vs_file *f)
{
    count_call(&tally.syncs);
    return real->fdatasync(f);
}

struct vs_io *io_tally_attach(struct vs_io *io)
{
    real = io->ops;
    counting = *real;
    counting.pread = counting_pread;
    counting.pwritev = counting_pwritev;
    counting.open = counting_open;
    counting.fdatasync = counting_fdatasync;
    io->ops = &counting;
    return io;
}

struct io_tally io_tally_take(void)
{
    struct io_tally taken;
    VS_LOCK_SCOPE(&lock);

    taken = tally;
    tally = (struct io_tally){ 0 };
    return taken;
}

double io_tally_seconds(const struct io_tally *t)
{
    return (double)(t->read_bytes + t->written_bytes) / 150e6 +
           (double)(t->seeks + t->opens + t->syncs) * 0.012;
}
