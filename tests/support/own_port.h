/* own_port: a port of the loopback for a daemon that starts later, or starts again, or for nobody.
 *
 * A port that is free now may be the next one that the kernel gives to any socket. This one stays
 * bound until the program ends, so only a server that names it and sets SO_REUSEADDR gets it.
 * Without such a server, connections are refused. */
#ifndef VS_TESTS_OWN_PORT_H
#define VS_TESTS_OWN_PORT_H

#include <stdint.h>

uint16_t own_port(void);

#endif
