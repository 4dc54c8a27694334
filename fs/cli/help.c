/* vstackfs help, and vstackfs --help: print how to use the program. */
#include "fs/cli/cli.h"
#include <stdio.h>

int cli_help(int argc, char **argv)
{
    (void)argc;
    (void)argv;
    puts("vstackfs - a video store that is used as a folder\n"
         "\n"
         "Mount:  vstackfs [-f] [-o OPTS] [--data DIR] [--disk DIR ...] MOUNTPOINT\n"
         "        vstackfs [-f] [-o OPTS] --cluster FILE [--data DIR] MOUNTPOINT\n"
         "  --data DIR   metadata, and the stores unless --disk is given\n"
         "               (default: /var/lib/vstack, or $XDG_DATA_HOME/vstack)\n"
         "  --disk DIR   one store per disk; give it once for each disk\n"
         "  --disk s3://BUCKET/PREFIX --endpoint URL [--credentials FILE] [--region NAME]\n"
         "               a store in a bucket of an object store; FILE has its keys;\n"
         "               --size SIZE: it holds at most about so much\n"
         "  --cluster FILE  cluster.json of a cluster, whose nodes and metadata replicas are\n"
         "               separate processes (vstackfs up makes one); the mount keeps its own\n"
         "               files beside it, or in --data\n"
         "  --existing   never create a library: refuse a data directory without one, whose\n"
         "               disk may not be mounted yet (also -o existing)\n"
         "  --reserve N  percent of each disk to keep free (default 5)\n"
         "  --repair-after S  seconds that a store must be down before its data is rebuilt on\n"
         "               others (default 60)\n"
         "  --cache-dir DIR  keep what is played on a disk of this machine, too, for stores that\n"
         "               are far away; --cache-size SIZE: at most so much (default 64G)\n"
         "               (also -o cache-dir=DIR,cache-size=SIZE)\n"
         "  --encrypt    a new store is encrypted; its key is a passphrase, which is asked for at\n"
         "               each mount, or what --key-file has\n"
         "  --key-file FILE  opens an encrypted store (-: standard input)\n"
         "  --web HOST:PORT  serve a web page, where films are found, played and watched over\n"
         "               (also -o web=HOST:PORT)\n"
         "  --insecure-lan  the page may be where other machines can reach it, without\n"
         "               encryption; people sign in there (vstackfs web-user)\n"
         "  --web-users FILE  who may sign in to the page, on this machine alone, too\n"
         "  --web-tls DIR  the page speaks HTTPS with the certificate in DIR (vstackfs web-cert\n"
         "               makes one), and may be where other machines can reach it\n"
         "  --alert-command PROGRAM  run it when the result of `vstackfs status` changes\n"
         "  --alert-url URL, --alert-url-file FILE  post such changes as JSON; a file keeps\n"
         "               a secret URL out of the process list\n"
         "  --alert-interval S  seconds between checks for alerts (default 30)\n"
         "               (all four also with -o, such as -o alert-command=PROGRAM)\n"
         "  -f           stay in the foreground, log to the terminal\n"
         "  --version    print the version\n"
         "  -o OPTS      those of mount(8); allow_other, taken=keep-both|replace|refuse,\n"
         "               alias=SECONDS, staging=SIZE, write-buffer=SIZE;\n"
         "               commit=S: commit a file that is being written S seconds after a change,\n"
         "               which limits what a crash loses (default 20);\n"
         "               cache=SIZE: memory for reads and read-ahead (default: a quarter of the\n"
         "               memory; both buffers are smaller with less than 2G of it);\n"
         "               read-policy=smart|naive|random|round-robin: how reads choose stores;\n"
         "               the others are there to compare with smart;\n"
         "               lease=S: seconds after which a silent mount counts as ended, and files\n"
         "               that only it had open may be deleted (default 30; the same for all\n"
         "               mounts of a cluster)\n"
         "\n"
         "Copy in:  cp film.mkv MOUNTPOINT/inbox/    it appears as MOUNTPOINT/film.mkv\n"
         "          An interrupted copy waits there for its rest. Unchanged for an hour, it\n"
         "          is stored as it is; vstackfs inbox publish NAME does that at once\n"
         "The log:  DATA/vstackfs.log; after a rotation SIGHUP makes the mount reopen it\n"
         "\n"
         "Commands:");
    for (const struct cli_command *c = cli_commands; c->name != NULL; c++)
        printf("  vstackfs %s\n", c->usage);
    putchar('\n');
    fputs(cli_exit_codes, stdout);
    return 0;
}
