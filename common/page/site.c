/* Compares the headers Host and Origin with the names of this server. */
#include "common/page/site.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>

static bool is_name(const char *host, size_t len, const char *name)
{
    return name != NULL && name[0] != '\0' && strlen(name) == len &&
           strncasecmp(host, name, len) == 0;
}

/* An IPv4 address ends in a number, and no domain name does (RFC 3696, 2); an IPv6 address is in
 * brackets. No site can have an address as its name. */
static bool is_address(const char *host, size_t len)
{
    size_t digits = 0;

    if (host[0] == '[')
        return true;
    while (digits < len && strchr("0123456789", host[len - 1 - digits]) != NULL)
        digits++;
    return digits > 0 && digits < len && host[len - 1 - digits] == '.' &&
           strspn(host, "0123456789.") >= len;
}

bool site_has_host(const char *host, const char *machine, const char *own_name)
{
    size_t len, machine_len = strlen(machine);

    if (host == NULL)
        return true;
    len = host[0] == '[' ? strlen(host) : strcspn(host, ":");
    return is_address(host, len) || is_name(host, len, "localhost") ||
           is_name(host, len, machine) || is_name(host, len, own_name) ||
           (len == machine_len + 6 && is_name(host, machine_len, machine) &&
            is_name(host + machine_len, 6, ".local"));
}

bool site_has_origin(const char *host, const char *origin)
{
    const char *name;

    if (origin == NULL)
        return true;
    name = strstr(origin, "://"); /* https: a proxy before this server may encrypt */
    return host != NULL && name != NULL && strncasecmp(origin, "http", 4) == 0 &&
           strcasecmp(name + 3, host) == 0;
}

bool site_is_own(const char *host, const char *origin, const char *fetch_site)
{
    if (fetch_site != NULL)
        return strcmp(fetch_site, "same-origin") == 0 || strcmp(fetch_site, "none") == 0;
    return site_has_origin(host, origin);
}
