/* Compares the headers Host and Origin with the names of this server. */
#include "common/page/site.h"

#include <stddef.h>
#include <string.h>
#include <strings.h>

#define WORD_ENDS " \t\r\n#;"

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

/* The line has the form of resolv.conf(5): a keyword at its start, and then words. */
static bool line_has_domain(const char *line, const char *domain, size_t domain_len)
{
    size_t len = strcspn(line, WORD_ENDS);

    if (!is_name(line, len, "search") && !is_name(line, len, "domain"))
        return false;
    for (const char *word = line; len > 0;) {
        size_t bare_len;

        word += len + strspn(word + len, " \t");
        len = strcspn(word, WORD_ENDS);
        bare_len = len > 0 && word[len - 1] == '.' ? len - 1 : len;
        if (bare_len == domain_len && strncasecmp(word, domain, domain_len) == 0)
            return true;
    }
    return false;
}

bool site_has_searched_host(const char *host, const char *machine, const char *resolver_conf)
{
    const size_t len = strcspn(host, ":"), prefix_len = strlen(machine) + 1;

    if (len <= prefix_len || !is_name(host, prefix_len - 1, machine) || host[prefix_len - 1] != '.')
        return false;
    for (const char *line = resolver_conf; *line != '\0'; line += strspn(line, "\n")) {
        if (line_has_domain(line, host + prefix_len, len - prefix_len))
            return true;
        line += strcspn(line, "\n");
    }
    return false;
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
