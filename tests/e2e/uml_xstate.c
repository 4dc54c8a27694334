/* uml_xstate: a preload library that lets user-mode Linux 6.1 start on processors with AMX.
 *
 * It saves the registers of a process in a buffer of a fixed size, which ends before the tiles of
 * AMX, but the host only sets a complete state. So the buffer is extended with the present state.
 */
#include <dlfcn.h>
#include <elf.h>
#include <stdarg.h>
#include <stdint.h>
#include <string.h>
#include <sys/ptrace.h>
#include <sys/uio.h>

static typeof(ptrace) *real_ptrace;

[[gnu::constructor]] static void find_ptrace(void)
{
    real_ptrace = dlsym(RTLD_NEXT, "ptrace");
}

static long set_xstate(pid_t pid, const struct iovec *part)
{
    static uint8_t state[65536]; /* The guest has small stacks, and one processor. */
    struct iovec whole = { state, sizeof(state) };

    if (real_ptrace(PTRACE_GETREGSET, pid, NT_X86_XSTATE, &whole) < 0)
        return -1;
    memcpy(state, part->iov_base, part->iov_len);
    return real_ptrace(PTRACE_SETREGSET, pid, NT_X86_XSTATE, &whole);
}

long ptrace(enum __ptrace_request request, ...)
{
    va_list arguments;

    va_start(arguments, request);
    const pid_t pid = va_arg(arguments, pid_t);
    void *address = va_arg(arguments, void *), *data = va_arg(arguments, void *);
    va_end(arguments);

    if (request == PTRACE_SETREGSET && (uintptr_t)address == NT_X86_XSTATE)
        return set_xstate(pid, data);
    return real_ptrace(request, pid, address, data);
}
