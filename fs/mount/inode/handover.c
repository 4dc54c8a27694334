/* handover: allocates records in the shared memory. The file has the header, followed by segments
 * that are mapped one by one, so that a record never moves. */
#include "fs/mount/inode/handover.h"
#include "common/base/cleanup.h"
#include "common/http/cluster_format.h"
#include <errno.h>
#include <stdatomic.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/stat.h>

#define PAGE_BYTES_MAX  ((size_t)64 << 10)
#define HEADER_BYTES    PAGE_BYTES_MAX
#define SEGMENT_RECORDS 4096
#define SEGMENT_BYTES   (SEGMENT_RECORDS * sizeof(struct handover_record))
#define SEGMENTS_MAX    32768

static_assert(sizeof(struct handover_record) == 304, "workers of all releases share the layout");
static_assert(SEGMENT_BYTES % PAGE_BYTES_MAX == 0, "a segment begins on a page");

static struct {
    int fd;
    struct handover_header *header;
    bool is_takeover;
    _Atomic bool is_pending;
    struct handover_record **inherited;
    size_t inherited_count;
    pthread_mutex_t lock; /* guards the fields below; it is the innermost lock */
    size_t segment_count;
    struct handover_record *unused, *unused_end; /* the rest of the last segment */
    struct handover_record *free;                /* a list, linked by `count` */
} memory = { .lock = PTHREAD_MUTEX_INITIALIZER };

static thread_local struct handover_record *current_change;

static void *map(size_t offset, size_t bytes)
{
    void *at = mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, memory.fd, (off_t)offset);

    return at != MAP_FAILED ? at : NULL;
}

static size_t segment_offset(size_t n)
{
    return HEADER_BYTES + n * SEGMENT_BYTES;
}

int handover_create(void)
{
    VS_AUTO_FD int fd = memfd_create("vstackfs-handover", MFD_CLOEXEC);

    if (fd < 0 || ftruncate(fd, HEADER_BYTES) < 0)
        return -errno;
    memory.fd = fd;
    memory.header = map(0, HEADER_BYTES);
    if (memory.header == NULL)
        return -ENOMEM;
    memory.header->version = HANDOVER_VERSION;
    memory.header->cluster_format = CLUSTER_FORMAT;
    fd = -1;
    return memory.fd;
}

int handover_attach(int fd)
{
    memory.fd = fd;
    memory.header = map(0, HEADER_BYTES);
    if (memory.header == NULL)
        return -ENOMEM;
    memory.is_takeover = true;
    memory.is_pending = true;
    if (memory.header->version < HANDOVER_VERSION_MIN || memory.header->version > HANDOVER_VERSION)
        return -EPROTO;
    return 0;
}

int handover_load(void)
{
    struct stat st;
    size_t count;

    if (fstat(memory.fd, &st) < 0)
        return -errno;
    count = ((size_t)st.st_size - HEADER_BYTES) / SEGMENT_BYTES;
    memory.inherited = calloc(count * SEGMENT_RECORDS + 1, sizeof(struct handover_record *));
    if (memory.inherited == NULL)
        return -ENOMEM;
    for (; memory.segment_count < count; memory.segment_count++) {
        struct handover_record *r = map(segment_offset(memory.segment_count), SEGMENT_BYTES);

        if (r == NULL)
            return -ENOMEM;
        for (size_t n = 0; n < SEGMENT_RECORDS; n++) {
            if (r[n].kind == HANDOVER_FREE)
                handover_free(&r[n]);
            else
                memory.inherited[memory.inherited_count++] = &r[n];
        }
    }
    return 0;
}

struct handover_header *handover_header(void)
{
    return memory.header;
}

bool handover_is_takeover(void)
{
    return memory.is_takeover;
}

struct handover_record **handover_inherited(size_t *ret_count)
{
    *ret_count = memory.inherited_count;
    return memory.inherited;
}

bool handover_is_pending(void)
{
    return memory.is_pending;
}

void handover_restored(void)
{
    free(memory.inherited);
    memory.inherited = NULL;
    memory.inherited_count = 0;
    memory.is_pending = false;
}

static struct handover_record *record_take(void)
{
    struct handover_record *r;

    VS_LOCK_SCOPE(&memory.lock);
    r = memory.free;
    if (r != NULL) {
        memory.free = (struct handover_record *)(uintptr_t)r->count;
        return r;
    }
    if (memory.unused != memory.unused_end)
        return memory.unused++;
    if (memory.segment_count == SEGMENTS_MAX ||
        ftruncate(memory.fd, (off_t)segment_offset(memory.segment_count + 1)) < 0)
        return NULL;
    r = map(segment_offset(memory.segment_count), SEGMENT_BYTES);
    if (r == NULL)
        return NULL;
    memory.segment_count++;
    memory.unused = r + 1;
    memory.unused_end = r + SEGMENT_RECORDS;
    return r;
}

int handover_new(struct handover_record **ret, enum handover_kind kind, uint64_t id)
{
    struct handover_record *r = memory.header != NULL ? record_take() : NULL;

    *ret = r;
    if (r == NULL)
        return memory.header != NULL ? -ENOMEM : 0;
    r->target = r->parent = r->count = 0;
    r->flags = r->uid = r->gid = r->name_len = 0;
    r->id = id;
    r->kind = kind;
    return 0;
}

void handover_free(struct handover_record *r)
{
    if (r == NULL)
        return;
    r->kind = HANDOVER_FREE;
    VS_LOCK_SCOPE(&memory.lock);
    r->count = (uintptr_t)memory.free;
    memory.free = r;
}

void handover_set_flags(struct handover_record *r, uint32_t mask, uint32_t flags)
{
    if (r == NULL || (r->flags & mask) == flags)
        return;
    atomic_fetch_or(&r->flags, flags);
    atomic_fetch_and(&r->flags, ~mask | flags);
}

void handover_set_name(struct handover_record *r, uint64_t parent, const char *name, size_t len)
{
    if (r == NULL || len > HANDOVER_NAME_BYTES)
        return;
    memcpy(r->name, name, len);
    r->name_len = (uint8_t)len;
    r->parent = parent;
}

void handover_change_begin(struct handover_record *change)
{
    current_change = change;
}

void handover_change_found(uint64_t parent, const char *name, size_t len, uint64_t ino)
{
    struct handover_record *r = current_change;

    if (r != NULL && r->target == 0 && r->parent == parent && r->name_len == len &&
        memcmp(r->name, name, len) == 0)
        r->target = ino;
}

void handover_change_creates(int64_t birth_ns)
{
    if (current_change != NULL)
        current_change->count = (uint64_t)birth_ns;
}
