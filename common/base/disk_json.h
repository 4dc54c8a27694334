/* disk_json: converts the condition of a disk (common/base/disk_condition.h) to and from JSON.
 *
 * Its texts come from drive firmware and from other processes, so they are cut to length and
 * reduced to printable ASCII. No I/O. Threads: any. */
#ifndef VS_COMMON_BASE_DISK_JSON_H
#define VS_COMMON_BASE_DISK_JSON_H

#include "common/base/disk_condition.h"
#include "common/base/json.h"

/* Copy `text`, which may be NULL, without the blanks around it. */
void disk_label_copy(char *to, size_t cap, const char *text);

/* Set the members device, model, serial, warning, temperature_c, smart_failed and smart_passed of
 * `j`, as far as they are known. */
void disk_condition_to_json(const struct disk_condition *c, struct vs_json *j);
/* Read these members. `j` may be NULL. */
void disk_condition_from_json(const struct vs_json *j, struct disk_condition *ret);
/* Set the member `drive` of a node's message to an object with them. */
void disk_condition_set_drive(const struct disk_condition *c, struct vs_json *message);

#endif
