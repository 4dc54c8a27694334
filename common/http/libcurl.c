/* libcurl: finds the functions of the library by their names. */
#include "common/http/libcurl.h"
#include "common/base/err.h"
#include "common/os/library.h"

struct libcurl curl;

int libcurl_load(void)
{
#define LIBCURL_NAME(name) "curl_" #name,
    static const char *const names[] = { LIBCURL_FUNCTIONS(LIBCURL_NAME) };

    static_assert(sizeof(names) == sizeof(curl), "a pointer for each name");
    return vs_library_load(LIBCURL_FILE, names, (void **)&curl, sizeof(names) / sizeof(names[0]));
}

int libcurl_status(CURLcode code)
{
    switch (code) {
    case CURLE_OK:
        return 0;
    case CURLE_COULDNT_RESOLVE_HOST:
    case CURLE_COULDNT_RESOLVE_PROXY:
    case CURLE_PROXY:
    case CURLE_COULDNT_CONNECT:
    case CURLE_SSL_CONNECT_ERROR:
        return -ECONNREFUSED;
    case CURLE_PEER_FAILED_VERIFICATION:
        return -EKEYREJECTED;
    case CURLE_OPERATION_TIMEDOUT:
        return -ETIMEDOUT;
    case CURLE_SEND_ERROR:
    case CURLE_RECV_ERROR:
    case CURLE_GOT_NOTHING:
    case CURLE_PARTIAL_FILE:
        return -ECONNRESET;
    default:
        /* The answer is invalid. libcurl also reports an endless header line as "out of memory". */
        return -EBADMSG;
    }
}

bool libcurl_is_local_error(CURLcode code)
{
    switch (code) {
    case CURLE_FAILED_INIT:
    case CURLE_URL_MALFORMAT:
    case CURLE_NOT_BUILT_IN:
    case CURLE_BAD_FUNCTION_ARGUMENT:
    case CURLE_UNKNOWN_OPTION:
    case CURLE_SETOPT_OPTION_SYNTAX:
    case CURLE_SSL_CERTPROBLEM:
    case CURLE_SSL_CIPHER:
    case CURLE_SSL_CACERT_BADFILE:
        return true;
    default:
        return false;
    }
}
