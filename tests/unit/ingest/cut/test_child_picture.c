/* child_picture: one picture of a film, small, in its colours and in its shape.
 *
 * The test program is its own child (--cutter). Videos are made with ffmpeg. */
#include "ingest/cut/view.h"
#include "tests/support/cutter_rig.h"
#include "tests/support/made_file.h"
#include <setjmp.h>
#include <signal.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include <cmocka.h>

struct files {
    FILE *film, *jpeg;
};

static int64_t on_read(void *arg, uint64_t offset, void *dst, size_t len)
{
    struct files *f = arg;

    assert_int_equal(fseek(f->film, (long)offset, SEEK_SET), 0);
    return (int64_t)fread(dst, 1, len, f->film);
}

static int on_piece(void *arg, const void *bytes, size_t len)
{
    struct files *f = arg;

    return fwrite(bytes, 1, len, f->jpeg) == len ? 0 : -1;
}

/* Run a command in the folder of the test, and return what it prints. */
static const char *run(const struct cutter_rig *f, const char *command)
{
    static char said[64];
    char whole[1024];
    FILE *out;

    snprintf(whole, sizeof(whole), "cd %s && %s", f->dir, command);
    out = popen(whole, "r");
    assert_non_null(out);
    said[fread(said, 1, sizeof(said) - 1, out)] = '\0';
    assert_int_equal(pclose(out), 0);
    return said;
}

/* Make a film of one colour, and a picture of it. Returns the result of the child. */
static int make_picture(struct cutter_rig *f, const char *options)
{
    struct files files;
    struct cutter_view v = { .arg = &files, .read = on_read, .piece = on_piece };
    char command[512], film[MADE_FILE_BYTES], path[TEMP_DIR_BYTES + 16];
    int r;

    snprintf(command, sizeof(command), "ffmpeg -nostdin -v error -f lavfi %s \"$1\"", options);
    made_file(film, "film.mkv", command);
    files.film = fopen(film, "rb");
    snprintf(path, sizeof(path), "%s/film.jpg", f->dir);
    files.jpeg = fopen(path, "wb");
    assert_true(files.film != NULL && files.jpeg != NULL);
    fseek(files.film, 0, SEEK_END);
    v.file_bytes = (uint64_t)ftell(files.film);
    r = cutter_view(f->cutter, &v);
    fclose(files.film);
    fclose(files.jpeg);
    return r;
}

static void a_picture_has_the_colour_and_shape_of_the_film(void **state)
{
    static const struct {
        const char *options, *size;
    } films[] = {
        { "-i color=0x20c040:s=1280x720:d=2 -c:v mpeg4 -q:v 1", "480x270" },
        { "-i color=0x20c040:s=100x200:d=2 -c:v libx264 -pix_fmt yuv444p", "426x854" },
        { "-i color=0x20c040:s=720x576:d=2 -vf setsar=64/45 -c:v ffv1 -pix_fmt yuv420p10le",
          "480x270" },
        { "-i color=0x20c040:s=64x64:d=2 -c:v mjpeg -q:v 1 -pix_fmt yuvj422p", "480x480" },
    };
    static const int want[] = { 0x20, 0xc0, 0x40 };
    struct cutter_rig *f = *state;

    for (size_t i = 0; i < sizeof(films) / sizeof(films[0]); i++) {
        const uint8_t *colour;

        assert_int_equal(make_picture(f, films[i].options), 0);
        assert_int_equal(strncmp(run(f, "ffprobe -v error -show_entries stream=width,height "
                                        "-of csv=p=0:s=x film.jpg"),
                                 films[i].size, strlen(films[i].size)),
                         0);
        colour = (const uint8_t *)run(f, "ffmpeg -nostdin -v error -i film.jpg -vf crop=2:2 "
                                         "-f rawvideo -pix_fmt rgb24 -");
        for (unsigned c = 0; c < 3; c++)
            if (abs(colour[c] - want[c]) > 6)
                fail_msg("film %zu, colour %u: %02x, not %02x", i, c, colour[c], want[c]);
    }
}

static void without_pictures_there_is_none(void **state)
{
    assert_true(make_picture(*state, "-i sine=duration=2 -c:a flac") < 0);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_picture_has_the_colour_and_shape_of_the_film),
        cmocka_unit_test(without_pictures_there_is_none),
    };

    if (argc > 1 && strcmp(argv[1], "--cutter") == 0)
        return cutter_main();
    signal(SIGPIPE, SIG_IGN);
    return cmocka_run_group_tests(tests, cutter_rig_setup, cutter_rig_teardown);
}
