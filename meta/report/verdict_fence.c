/* verdict_fence: the rules about metadata that is, or may be, older than its nodes. */
#include "meta/report/verdict_impl.h"

void verdict_rule_metadata_old(const struct verdict_facts *f, struct verdict *v)
{
    if (f->repair.fence != REPAIR_FENCE_REJECTED)
        return;
    verdict_decide(v, VERDICT_DOWN, "metadata_old");
    advise(v, "the metadata is older than the nodes, or from another history: files may be "
              "missing, and every change is refused; unmount, then put the current metadata back, "
              "or run `vstackfs recover`");
}

/* This is added to any other cause, which is usually the absence of the nodes that it waits for. */
void verdict_add_unconfirmed_metadata(const struct verdict_facts *f, struct verdict *v)
{
    if (f->repair.fence != REPAIR_FENCE_WAITING || v->state == VERDICT_DOWN)
        return;
    if (v->state == VERDICT_OK)
        verdict_decide(v, VERDICT_DEGRADED, "metadata_unconfirmed");
    else
        advise(v, "; ");
    advise(v, "the library is read-only, because no node that is up has the snapshot of this "
              "metadata, which may therefore be old; bring the disks back, or unmount and "
              "run `vstackfs recover`");
}
