/* drill_real: see the header. The child holds the lock of the cluster, so that no `vstackfs up`
 * starts what is meant to be dead. It is in a session of its own, which Ctrl-C does not reach. */
#include "fs/admin/up/drill_real.h"
#include "common/base/cleanup.h"
#include "common/base/err.h"
#include "common/os/child.h"
#include "fs/admin/support/command.h"
#include "fs/admin/up/cluster_run.h"
#include "fs/admin/up/node_faults.h"
#include "node/remote/wire.h"
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <sys/wait.h>

/* What each fault is: a signal, or a plan of the node. */
static const struct real_fault {
    const char *name;
    int sig;
    const char *plan;
} real_faults[] = {
    { "dead", SIGKILL, NULL },
    { "frozen", SIGSTOP, NULL },
    { "slow", 0, "{\"delay\":{\"ms\":300}}" },
    { "wrong", 0, "{\"corrupt\":{}}" },
};

/* The process and the fault that "n1=dead" names. */
struct victim {
    struct cluster_proc *proc;
    const struct real_fault *fault;
};

static bool find_victim(struct cluster_run *c, const char *text, struct victim *ret)
{
    size_t len = strcspn(text, "=");

    *ret = (struct victim){ .proc = NULL };
    for (unsigned i = 0; i < c->count; i++)
        if (strlen(c->procs[i].member->id) == len && memcmp(c->procs[i].member->id, text, len) == 0)
            ret->proc = &c->procs[i];
    for (size_t i = 0; i < sizeof(real_faults) / sizeof(real_faults[0]); i++)
        if (strcmp(text + len + (text[len] != '\0'), real_faults[i].name) == 0)
            ret->fault = &real_faults[i];
    return ret->proc != NULL && ret->fault != NULL &&
           (ret->fault->sig != 0 || ret->proc >= &c->procs[c->file.metas_count]);
}

/* ---- the child ---- */

/* Find the processes, and whether they can do what is asked. Nothing is changed. */
static int check(const struct drill_real *d, struct cluster_run *c, struct victim *victims)
{
    char why[VS_WHY_BYTES];

    for (unsigned i = 0; i < d->count; i++) {
        int status;

        if (!find_victim(c, d->faults[i], &victims[i]))
            return cli_fail("%s: not a node or replica of %s, or not a valid fault for it",
                            d->faults[i], d->cluster);
        status = node_faults_request(victims[i].proc->member, NULL, why);
        if (status < 0)
            return cli_fail("%s is already unreachable: %s", victims[i].proc->member->id,
                            vs_err_text(status));
        if (status != 200 && victims[i].fault->sig == 0)
            return cli_fail("%s", why);
        c->allow_faults = c->allow_faults || status == 200; /* also when it is started again */
    }
    return 0;
}

static void make_fault(const struct victim *v)
{
    char why[VS_WHY_BYTES] = "no response";
    int r = v->fault->sig != 0 ? cluster_proc_signal(v->proc, v->fault->sig)
                               : node_faults_request(v->proc->member, v->fault->plan, why);

    if (r < 0 || (v->fault->sig == 0 && r != 200))
        cli_fail("%s is not %s: %s", v->proc->member->id, v->fault->name,
                 r < 0 ? vs_err_text(r) : why);
}

static int undo(struct cluster_run *c, const struct victim *victims, unsigned count)
{
    char why[VS_WHY_BYTES];

    for (unsigned i = 0; i < count; i++) {
        (void)cluster_proc_signal(victims[i].proc, SIGCONT); /* it may be dead */
        if (victims[i].fault->sig == 0)
            (void)node_faults_request(victims[i].proc->member, "{\"profile\":\"normal\"}", why);
    }
    return cluster_run_start(c, true, why) < 0 ? cli_fail("%s", why) : 0;
}

/* Wait until the other process closes its end, or for so long. */
static bool was_closed(int fd, uint64_t ms)
{
    struct pollfd p = { fd, POLLIN, 0 };

    return poll(&p, 1, (int)ms) == 1;
}

static int child(const struct drill_real *d, int fd)
{
    VS_AUTO_FREE struct cluster_run *c = calloc(1, sizeof(*c));
    VS_AUTO_FREE char *dir = strdup(d->cluster);
    struct victim victims[sizeof(d->faults) / sizeof(d->faults[0])];
    char why[VS_WHY_BYTES], *slash = dir != NULL ? strrchr(dir, '/') : NULL;
    int r;

    if (c == NULL || slash == NULL)
        return cli_fail("out of memory");
    *slash = '\0';
    if (cluster_run_open(c, dir, NULL, why) < 0)
        return cli_fail("%s", why);
    r = check(d, c, victims);
    if (r == 0 && write(fd, "", 1) == 1 && !was_closed(fd, d->after_ms)) {
        for (unsigned i = 0; i < d->count; i++)
            make_fault(&victims[i]);
        (void)was_closed(fd, d->last_ms);
        r = undo(c, victims, d->count);
    }
    cluster_run_close(c);
    return r;
}

/* ---- the command ---- */

int drill_real_start(struct drill_real *d)
{
    char ready;

    d->pid = vs_child_fork(SOCK_STREAM, &d->fd);
    if (d->pid < 0)
        return cli_fail("cannot start a process: %s", strerror(-d->pid));
    if (d->pid == 0) {
        setsid();
        _exit(child(d, d->fd));
    }
    return read(d->fd, &ready, 1) == 1 ? 0 : drill_real_end(d);
}

int drill_real_end(struct drill_real *d)
{
    int status;

    close(d->fd);
    status = vs_child_wait(d->pid);
    return status >= 0 && WIFEXITED(status) ? WEXITSTATUS(status) : 1;
}
