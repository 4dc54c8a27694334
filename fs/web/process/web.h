/* web: the process that serves the web page of a mount (fs/web): as a child of that mount, or with
 * a mount of its own.
 *
 * A child ends with the mount, also when the mount is killed: its standard input is a pipe of the
 * mount's process. Threads: the main thread. */
#ifndef VS_FS_WEB_PROCESS_WEB_H
#define VS_FS_WEB_PROCESS_WEB_H

#include "common/base/err.h"
#include "common/os/child.h"
#include "fs/admin/support/command.h"
#include "fs/web/server.h"
#include <stddef.h>
#include <stdint.h>

#define WEB_CHILD_WORD "--page"

/* Execute `program` as the page of a mount that the kernel knows, and wait until it listens.
 * *ret_port is its port. End it with vs_child_end(). On error `why` is a sentence, and there is no
 * child; on success it is one if nobody can sign in yet, or "". */
int web_child_start(struct vs_child *ret, const char *program, const struct web_config *config,
                    uint16_t *ret_port, char why[VS_WHY_BYTES]);

/* The main function of the child. argv[0] is WEB_CHILD_WORD. */
int web_child_main(int argc, char **argv);

/* ---- the mount behind `vstackfs web --cluster FILE`: fs/web/process/web_mount.c ---- */

/* Mount the cluster of this cluster.json, and write the absolute mount point to `ret`. `key_file`
 * opens an encrypted store, or is NULL. The mount is in the folder "web-mount" beside cluster.json,
 * which no other user may enter. Returns an exit code; if it is not 0, the reason is on stderr.
 *
 * A second process, the keeper, waits for the end of this one, however it ends, and then unmounts
 * and removes the folder. Should the keeper be killed, too, the next start does that. If standard
 * output is a pipe whose reader ends, the keeper ends this process: a metadata daemon starts the
 * page like this (meta/daemon/web.h). Call this before any thread is started. */
int web_mount_start(const char *cluster_file, const char *key_file, char ret[CLI_PATH_BYTES]);

/* web_server_listen(). After a success, `why` also says what this kernel cannot enforce. */
int web_listen(const struct web_config *config, uint16_t *ret_port, char why[VS_WHY_BYTES]);
/* Fork the helper, confine this process, which has no other thread, and serve until the mount ends.
 * `parent_fd` is that of web_wait_for_end(). */
int web_serve(const char *mountpoint, int listen_fd, int parent_fd, char why[VS_WHY_BYTES]);

#endif
