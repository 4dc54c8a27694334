/* read_section: prevents that chunks are deleted from the stores while this process reads them.
 *
 * This is a read-side critical section, as in RCU (McKenney and Slingwine, Read-copy update, 1998).
 * If a reader gets the list of a file's chunks inside a section, it may read these chunks until the
 * section ends, even if a newer version replaces them. The garbage collector lists the released
 * chunks, waits, and only then deletes them (meta/inventory/step.h).
 *
 * Rule for writers: one section must contain the change that releases chunks and the step that
 * makes the new version known to this process. So the collector waits twice. After the first wait
 * all writers have made their new versions known, and no reader gets the old chunks any more. After
 * the second wait the readers that had got them are finished.
 *
 * Chunks that other mounts read are protected by the reports in their keep-alives
 * (meta/names/hold.h).
 *
 * Threads: any. Sections may be nested, and may end on another thread. */
#ifndef VS_META_NAMES_READ_SECTION_H
#define VS_META_NAMES_READ_SECTION_H

#include <stdint.h>

/* Begin a section. This never waits. Pass the result to read_section_leave(). */
unsigned read_section_enter(void);
void read_section_leave(unsigned section); /* 0 is allowed and does nothing. */

/* Wait until every section that was entered before this call has ended, twice. -ETIMEDOUT. Do not
 * call this inside a section. */
int read_section_wait(int64_t timeout_ns);

#endif
