/* site: whether a request of a browser is meant for this server, and comes from its own page.
 *
 * Any site can make a browser send requests to this server. It can even give its own name the
 * address of this server, and then read the answers (DNS rebinding); such a request has the name of
 * that site in its header Host. A site cannot choose the headers Host and Origin.
 *
 * Pure. Threads: any. */
#ifndef VS_COMMON_PAGE_SITE_H
#define VS_COMMON_PAGE_SITE_H

#define SITE_RESOLVER_CONF "/etc/resolv.conf"

/* Say whether the header Host (HOST or HOST:PORT) names this server: by an address, as localhost,
 * as `machine` or MACHINE.local, or as `own_name`, which may be NULL. A NULL `host` comes from a
 * client that is no browser, and is accepted. */
bool site_has_host(const char *host, const char *machine, const char *own_name);

/* Say whether the header Host is MACHINE.DOMAIN, for a search domain in `resolver_conf`, the text
 * of SITE_RESOLVER_CONF. A router announces its domain, such as fritz.box, by DHCP. Whoever
 * controls that name also controls what MACHINE alone resolves to, so no further site is trusted.
 */
bool site_has_searched_host(const char *host, const char *machine, const char *resolver_conf);

/* Say whether the header Origin names the site of `host`. A NULL `origin` comes from a client that
 * is no browser, and is accepted. */
bool site_has_origin(const char *host, const char *origin);

/* Say whether a change comes from the page of this server, or from no browser. Newer browsers say
 * so themselves, in the header Sec-Fetch-Site, where the connection is encrypted or leads to this
 * machine. That counts more than `origin`, because a proxy may have changed the header Host. */
bool site_is_own(const char *host, const char *origin, const char *fetch_site);

#endif
