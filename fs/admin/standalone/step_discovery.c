/* step_discovery: starts the daemons by which Windows (WS-Discovery) and Macs (DNS-SD) list this
 * machine. They need no settings: smbd registers with Avahi by itself ("multicast dns register" in
 * smb.conf(5)). A masked unit is left alone. */
#include "fs/admin/standalone/impl.h"
#include <arpa/inet.h>
#include <ifaddrs.h>
#include <net/if.h>
#include <stdio.h>
#include <string.h>

#define UNITS_MAX 3

static const struct announcer {
    const char *clients, *package;
    const char *units[UNITS_MAX + 1]; /* alternatives, which use the same port */
} announcers[] = {
    /* The package wsdd has a service only up to Debian 12. */
    { "Windows", "wsdd2", { "wsdd", "wsdd-server", "wsdd2" } },
    { "Macs", "avahi-daemon", { "avahi-daemon" } },
};

#define ANNOUNCER_COUNT (sizeof(announcers) / sizeof(announcers[0]))

/* Return the unit to enable, or NULL if one is enabled, or none can be. */
static const char *find_due_unit(const struct announcer *a)
{
    const char *due = NULL;

    for (const char *const *unit = a->units; *unit != NULL; unit++) {
        char why[VS_WHY_BYTES];

        if (!unit_property_has(*unit, "LoadState", "loaded"))
            continue;
        if (unit_control("is-enabled", NULL, *unit, why) == 0)
            return NULL;
        due = *unit;
    }
    return due;
}

bool discovery_find_missing(char ret[STANDALONE_WORD_BYTES])
{
    size_t len = 0;

    for (const struct announcer *a = announcers; a < announcers + ANNOUNCER_COUNT; a++) {
        bool is_missing = true;

        for (const char *const *unit = a->units; *unit != NULL; unit++)
            is_missing = is_missing && unit_property_has(*unit, "LoadState", "not-found");
        if (is_missing)
            len += (size_t)snprintf(ret + len, STANDALONE_WORD_BYTES - len, " %s", a->package);
    }
    return len > 0;
}

/* Leaves `ret` as it is if there is no default route. */
static void find_default_interface(char ret[IF_NAMESIZE])
{
    FILE *routes = fopen("/proc/net/route", "re");
    char name[IF_NAMESIZE], destination[9];

    if (routes == NULL)
        return;
    while (fscanf(routes, "%15s %8s%*[^\n]", name, destination) == 2) {
        if (strcmp(destination, "00000000") == 0) {
            memcpy(ret, name, IF_NAMESIZE);
            break;
        }
    }
    fclose(routes);
}

/* The default route tells the network card from the bridges of containers. */
bool discovery_find_address(char ret[STANDALONE_WORD_BYTES])
{
    char interface[IF_NAMESIZE] = "";
    struct ifaddrs *all;
    bool is_found = false;

    find_default_interface(interface);
    if (getifaddrs(&all) < 0)
        return false;
    for (const struct ifaddrs *a = all; a != NULL && !is_found; a = a->ifa_next) {
        const bool is_connected = (a->ifa_flags & (IFF_RUNNING | IFF_LOOPBACK)) == IFF_RUNNING;
        const bool is_wanted = interface[0] == '\0' || strcmp(a->ifa_name, interface) == 0;
        struct sockaddr_in address;

        if (a->ifa_addr == NULL || a->ifa_addr->sa_family != AF_INET)
            continue;
        memcpy(&address, a->ifa_addr, sizeof(address));
        if (is_connected && is_wanted)
            is_found = inet_ntop(AF_INET, &address.sin_addr, ret, STANDALONE_WORD_BYTES) != NULL;
    }
    freeifaddrs(all);
    return is_found;
}

static bool discovery_differs(const struct standalone *s)
{
    for (const struct announcer *a = announcers; a < announcers + ANNOUNCER_COUNT; a++)
        if (share_is_wanted(s) && find_due_unit(a) != NULL)
            return true;
    return false;
}

static void discovery_print_plan(const struct standalone *s)
{
    for (const struct announcer *a = announcers; a < announcers + ANNOUNCER_COUNT; a++) {
        const char *unit = find_due_unit(a);

        if (unit != NULL)
            standalone_print_line("discovery", "%s announces %s to %s", unit, s->host, a->clients);
    }
}

static int discovery_apply(struct standalone *s)
{
    for (const struct announcer *a = announcers; a < announcers + ANNOUNCER_COUNT; a++) {
        const char *unit = find_due_unit(a);

        if (unit != NULL && unit_start(unit, s->why) < 0)
            return -EIO;
    }
    s->outcome = "ready";
    return 0;
}

const struct step step_discovery = { .name = "discovery",
                                     .differs = discovery_differs,
                                     .print_plan = discovery_print_plan,
                                     .apply = discovery_apply };
