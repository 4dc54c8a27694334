/* host: see the header. */
#include "common/http/host.h"

#include <string.h>
#include <strings.h>

size_t http_host_prefix_bytes(const char *target, size_t len)
{
    static const char scheme[] = "http://";
    size_t at = sizeof(scheme) - 1;

    if (len < at || strncasecmp(target, scheme, at) != 0)
        return 0;
    while (at < len && target[at] != '\0' && strchr("/? ", target[at]) == NULL)
        at++;
    return at;
}

bool http_host_is_valid(const char *value)
{
    /* reg-name of RFC 3986 */
    static const char name_chars[] = "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"
                                     "0123456789-._~%!$&'()*+,;=";
    const char *pos = value;

    if (*pos == '[') { /* an IPv6 address */
        pos += 1 + strspn(pos + 1, "0123456789abcdefABCDEF:.");
        if (*pos++ != ']')
            return false;
    } else {
        pos += strspn(pos, name_chars);
    }
    if (*pos == ':')
        pos += 1 + strspn(pos + 1, "0123456789");
    return *pos == '\0';
}
