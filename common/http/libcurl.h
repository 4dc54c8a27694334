/* libcurl, loaded when the first HTTP client is made.
 *
 * With its 25 libraries it costs 15 ms of processor time. Commands that only ask a mount, and
 * mounts without a cluster, do not need it, so the programs are not linked with it: curl.c calls
 * curl.NAME(), which has the type that the library's own header gives curl_NAME. */
#ifndef VS_COMMON_HTTP_LIBCURL_H
#define VS_COMMON_HTTP_LIBCURL_H

#include <curl/curl.h>

#define LIBCURL_FILE "libcurl.so.4"

#define LIBCURL_FUNCTIONS(F)                                                                       \
    F(easy_cleanup)                                                                                \
    F(easy_getinfo)                                                                                \
    F(easy_init)                                                                                   \
    F(easy_setopt)                                                                                 \
    F(easy_strerror)                                                                               \
    F(global_init)                                                                                 \
    F(multi_add_handle)                                                                            \
    F(multi_assign)                                                                                \
    F(multi_cleanup)                                                                               \
    F(multi_info_read)                                                                             \
    F(multi_init)                                                                                  \
    F(multi_remove_handle)                                                                         \
    F(multi_setopt)                                                                                \
    F(multi_socket_action)                                                                         \
    F(slist_append)                                                                                \
    F(slist_free_all)

struct libcurl {
#define LIBCURL_FIELD(name) typeof(curl_##name) *name;
    LIBCURL_FUNCTIONS(LIBCURL_FIELD)
#undef LIBCURL_FIELD
};

extern struct libcurl curl;

/* 0, or -ELIBACC: the library is missing (a warning says so). Call it once. */
int libcurl_load(void);
/* Return the status of a request (common/http/client.h) that ended like this. */
int libcurl_status(CURLcode code);
/* Return whether the cause lies in libcurl or its settings, so that no retry can help. */
bool libcurl_is_local_error(CURLcode code);

#endif
