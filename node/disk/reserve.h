/* reserve: the share of its disk that a node leaves free, unless --reserve says otherwise. */
#ifndef VS_NODE_DISK_RESERVE_H
#define VS_NODE_DISK_RESERVE_H

#define RESERVE_PERCENT_DEFAULT 5

#define RESERVE_QUOTE(number)        #number
#define RESERVE_TEXT_OF(number)      RESERVE_QUOTE(number)
#define RESERVE_PERCENT_DEFAULT_TEXT RESERVE_TEXT_OF(RESERVE_PERCENT_DEFAULT)

#endif
