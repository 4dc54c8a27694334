/* output: the lines of the plan, and what setup prints at its end. */
#include "fs/admin/standalone/impl.h"
#include "meta/model/trash.h"
#include "meta/report/verdict.h"
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

void standalone_print_line(const char *heading, const char *fmt, ...)
{
    char text[VS_WHY_BYTES];
    va_list args;

    va_start(args, fmt);
    vsnprintf(text, sizeof(text), fmt, args);
    va_end(args);
    printf("  %-9s ", heading);
    cli_print_escaped(text);
    putchar('\n');
}

const char *standalone_sudo(void)
{
    return getenv("SUDO_USER") != NULL ? "sudo " : "";
}

static void print_move(const struct vs_json *move, unsigned *number)
{
    char why[VS_WHY_BYTES];

    if (move == NULL)
        return;
    if (unit_control("is-enabled", NULL, VERDICT_MOVE_UNIT, why) == 0)
        printf("  %u. Follow the move of your files with vstackfs status. To pause it, run:\n"
               "       %ssystemctl disable --now " VERDICT_MOVE_UNIT "\n",
               ++*number, standalone_sudo());
    else
        printf("  %u. The files on your disks are unprotected. To move them in, run:\n"
               "       %ssystemctl enable --now " VERDICT_MOVE_UNIT "\n",
               ++*number, standalone_sudo());
}

/* Files that have not moved yet are what the plan has announced. */
static bool has_unexpected_fault(const struct vs_json *status)
{
    const struct vs_json *problem = vs_json_first(vs_json_get(status, "problems"));

    if (strcmp(cli_text(status, "cause"), "files_unmoved") != 0)
        return !cli_state_is(status, "ok");
    for (; problem != NULL; problem = vs_json_next(problem))
        if (!cli_state_is(problem, "ok") &&
            strcmp(cli_text(problem, "cause"), "files_unmoved") != 0)
            return true;
    return false;
}

static void print_retention(const struct vs_json *status)
{
    const unsigned long long days = cli_number(vs_json_get(status, "trash"), "days");

    if (days == 0)
        puts("The trash is off, so deleted files are not kept.");
    else
        printf(
            "Deleted and overwritten files are kept for up to %llu day%s, while there is space.\n",
            days, days == 1 ? "" : "s");
    if (days >= TRASH_DAYS_SHORT)
        puts("Even on full disks, the last copy of a file stays for a week.");
    printf("To change that, run: %svstackfs trash config days=N\n", standalone_sudo());
}

static void print_next_steps(const struct standalone *s, const struct vs_json *status)
{
    const char *share = s->answers.share;
    char url[DISK_PATH_BYTES], packages[STANDALONE_WORD_BYTES], address[STANDALONE_WORD_BYTES];
    bool has_one_disk = false;
    unsigned number = 0;

    puts("\nNext steps");
    (void)vs_json_get_bool(status, "one_file_system", &has_one_disk);
    if (has_one_disk)
        printf("  %u. Add disks. All videos are on one, and are lost if it fails.\n", ++number);
    if (!s->has_library && s->key_file[0] != '\0')
        printf("  %u. Keep a copy of %s away from this machine.\n", ++number, s->key_file);
    if (s->has_sent_alert)
        printf("  %u. Check that the test alert has arrived.\n", ++number);
    if (vs_json_get(status, "brake") != NULL)
        printf(
            "  %u. Check that no file is missing. Until the deletion hold ends, no space is freed\n"
            "     and no mirror run completes. To see how to end it, run:\n"
            "       %svstackfs gc\n",
            ++number, standalone_sudo());
    print_move(vs_json_get(status, "move"), &number);
    if (!access_is_granted(s))
        printf("  %u. The library has kept its permissions. To let the group " STANDALONE_GROUP
               " write, see\n     \"Local users\" in docs/guide/SHARING.md.\n",
               ++number);
    if (share[0] != '\0')
        printf("  %u. Copy videos to \\\\%s\\%s (on a Mac: smb://%s/%s), or run:\n", ++number,
               s->host, share, s->host, share);
    else
        printf("  %u. Copy videos to %s/inbox, or run:\n", ++number, s->mountpoint);
    printf("       %svstackfs import DIRECTORY %s\n", standalone_sudo(), s->mountpoint);
    if (page_find_url(s, url)) {
        printf("  %u. Open %s and sign in as %s.\n", ++number, url, s->answers.user);
        page_print_fingerprint(s);
    }
    if (share[0] != '\0' && discovery_find_missing(packages))
        printf("  %u. To see this machine in the network view of Windows and of a Mac, run:\n"
               "       %sapt install%s\n",
               ++number, standalone_sudo(), packages);
    putchar('\n');
    if (s->answers.user[0] != '\0' && discovery_find_address(address))
        printf("If a computer does not find %s, use the address %s instead.\n", s->host, address);
    if (s->has_joined_group)
        printf("To write to %s without sudo, log in again.\n", s->mountpoint);
    puts("To change anything, use Settings in the page, or run setup again.");
}

int standalone_print_result(const struct standalone *s)
{
    CLI_AUTO_JSON struct vs_json *status = cli_read_status(s->mountpoint);

    if (status == NULL)
        return 1;
    printf("\n%s: %s: ", s->mountpoint, cli_text(status, "state"));
    cli_print_escaped(cli_text(status, "summary"));
    putchar('\n');
    if (has_unexpected_fault(status)) {
        printf("For the remedy, run: %svstackfs status\n", standalone_sudo());
        return CLI_DEGRADED;
    }
    print_retention(status);
    print_next_steps(s, status);
    return 0;
}
