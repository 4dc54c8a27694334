/* The output of a salvage, which the commands salvage and recover share. */
#ifndef VS_FS_ADMIN_RECOVER_SALVAGE_VIEW_H
#define VS_FS_ADMIN_RECOVER_SALVAGE_VIEW_H

#include "fs/admin/support/command.h"
#include "meta/rescue/salvage.h"

struct salvage_view {
    const struct cli_args *cli;
    struct vs_json *told; /* array of what was changed or lost, for --json */
    bool has_bar;         /* the last line of the terminal shows the progress */
    char line[128];       /* the latest progress */
};

/* The callbacks of a salvage_config, whose `arg` is the view. Progress goes to standard error, if
 * that is a terminal or with --progress. */
salvage_say_fn salvage_view_event;
void salvage_view_progress(void *arg, const struct salvage_progress *p);
/* Remove the progress from the terminal, before other output. */
void salvage_view_clear(struct salvage_view *a);

void salvage_view_print(const struct salvage_view *a, const struct salvage_result *r);
/* Add the result to the object `j`, which takes over `told`. */
void salvage_view_json(struct salvage_view *a, const struct salvage_result *r, struct vs_json *j);

#endif
