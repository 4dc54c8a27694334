/* Intrusive doubly linked list. A head is a struct vs_list linked to itself; an element embeds one.
 * No lock: the owner serialises calls. An element taken off a list is linked to itself again.
 * Pure. */
#ifndef VS_COMMON_BASE_LIST_H
#define VS_COMMON_BASE_LIST_H

#include <stddef.h>

struct vs_list {
    struct vs_list *next, *prev;
};

#define VS_LIST_INIT(name)                                                                         \
    {                                                                                              \
        &(name), &(name)                                                                           \
    }

static inline void vs_list_init(struct vs_list *l)
{
    l->next = l->prev = l;
}

static inline bool vs_list_empty(const struct vs_list *head)
{
    return head->next == head;
}

static inline void vs_list_add_tail(struct vs_list *head, struct vs_list *element)
{
    element->prev = head->prev;
    element->next = head;
    head->prev->next = element;
    head->prev = element;
}

static inline void vs_list_add(struct vs_list *head, struct vs_list *element)
{
    vs_list_add_tail(head->next, element);
}

static inline void vs_list_del(struct vs_list *element)
{
    element->prev->next = element->next;
    element->next->prev = element->prev;
    vs_list_init(element);
}

/* Move all elements of `from` to the end of `to`; `from` is empty afterwards. */
static inline void vs_list_splice_tail(struct vs_list *to, struct vs_list *from)
{
    if (vs_list_empty(from))
        return;
    from->next->prev = to->prev;
    to->prev->next = from->next;
    from->prev->next = to;
    to->prev = from->prev;
    vs_list_init(from);
}

#define vs_container_of(ptr, type, member) ((type *)((char *)(ptr)-offsetof(type, member)))

/* Return the first element, or NULL when the list is empty. */
#define vs_list_first(head, type, member)                                                          \
    (vs_list_empty(head) ? NULL : vs_container_of((head)->next, type, member))

/* Visit each element; the current one may be taken off the list inside the loop. */
#define vs_list_for_each(pos, tmp, head)                                                           \
    for ((pos) = (head)->next, (tmp) = (pos)->next; (pos) != (head);                               \
         (pos) = (tmp), (tmp) = (pos)->next)

/* Visit each struct `e` that embeds its struct vs_list as `member`. `e` may be taken off the list
 * and freed inside the loop; after the loop `e` is undefined. */
#define vs_list_each(e, head, member)                                                              \
    for (struct vs_list *vs_at_ = (head)->next, *vs_next_ = vs_at_->next;                          \
         vs_at_ != (head) && ((e) = vs_container_of(vs_at_, typeof(*(e)), member), true);          \
         vs_at_ = vs_next_, vs_next_ = vs_at_->next)

#endif
