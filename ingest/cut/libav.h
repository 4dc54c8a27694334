/* libav: libavformat and its family, loaded by the child process when it begins.
 *
 * Together with the 130 libraries that they need, they take 0.1 s of processor time at each start
 * of a program. Mounts and commands do not need them, so the program is not linked with them. The
 * child calls av.NAME() instead, which has the type of NAME in the library's own header. */
#ifndef VS_INGEST_CUT_LIBAV_H
#define VS_INGEST_CUT_LIBAV_H

#include <libavcodec/avcodec.h>
#include <libavcodec/bsf.h>
#include <libavformat/avformat.h>
#include <libavutil/dict.h>
#include <libavutil/pixdesc.h>
#include <libswresample/swresample.h>

#define LIBAV_FILE(name, version) "lib" name ".so." AV_STRINGIFY(version)
#define LIBAV_FORMAT_FILE         LIBAV_FILE("avformat", LIBAVFORMAT_VERSION_MAJOR)

/* Since FFmpeg 6.1 a stream's side data is part of its codec parameters. */
#define LIBAV_HAS_STREAM_SIDE_DATA (LIBAVFORMAT_VERSION_INT < AV_VERSION_INT(60, 15, 100))
#if LIBAV_HAS_STREAM_SIDE_DATA
#define LIBAV_SIDE_DATA_FUNCTIONS(F) F(format, av_stream_new_side_data)
#else
#define LIBAV_SIDE_DATA_FUNCTIONS(F)
#endif

#define LIBAV_FUNCTIONS(F)                                                                         \
    LIBAV_SIDE_DATA_FUNCTIONS(F)                                                                   \
    F(format, avformat_open_input)                                                                 \
    F(format, avformat_find_stream_info)                                                           \
    F(format, avformat_alloc_context)                                                              \
    F(format, avformat_alloc_output_context2)                                                      \
    F(format, avformat_new_stream)                                                                 \
    F(format, avformat_write_header)                                                               \
    F(format, avformat_index_get_entry)                                                            \
    F(format, avformat_index_get_entries_count)                                                    \
    F(format, avio_alloc_context)                                                                  \
    F(format, avio_read)                                                                           \
    F(format, avio_size)                                                                           \
    F(format, av_find_input_format)                                                                \
    F(format, av_read_frame)                                                                       \
    F(format, av_write_frame)                                                                      \
    F(format, av_write_trailer)                                                                    \
    F(format, av_seek_frame)                                                                       \
    F(format, av_stream_get_parser)                                                                \
    F(codec, av_bsf_alloc)                                                                         \
    F(codec, av_bsf_get_by_name)                                                                   \
    F(codec, av_bsf_init)                                                                          \
    F(codec, av_bsf_receive_packet)                                                                \
    F(codec, av_bsf_send_packet)                                                                   \
    F(codec, av_packet_alloc)                                                                      \
    F(codec, av_packet_rescale_ts)                                                                 \
    F(codec, av_packet_unref)                                                                      \
    F(codec, avcodec_descriptor_get)                                                               \
    F(codec, avcodec_get_name)                                                                     \
    F(codec, avcodec_parameters_copy)                                                              \
    F(codec, avcodec_alloc_context3)                                                               \
    F(codec, avcodec_find_decoder)                                                                 \
    F(codec, avcodec_find_encoder)                                                                 \
    F(codec, avcodec_open2)                                                                        \
    F(codec, avcodec_parameters_to_context)                                                        \
    F(codec, avcodec_receive_frame)                                                                \
    F(codec, avcodec_receive_packet)                                                               \
    F(codec, avcodec_send_frame)                                                                   \
    F(codec, avcodec_send_packet)                                                                  \
    F(codec, avcodec_parameters_from_context)                                                      \
    F(codec, avcodec_decode_subtitle2)                                                             \
    F(codec, avsubtitle_free)                                                                      \
    F(resample, swr_alloc_set_opts2)                                                               \
    F(resample, swr_convert)                                                                       \
    F(resample, swr_free)                                                                          \
    F(resample, swr_init)                                                                          \
    F(util, av_channel_layout_compare)                                                             \
    F(util, av_channel_layout_copy)                                                                \
    F(util, av_channel_layout_default)                                                             \
    F(util, av_frame_make_writable)                                                                \
    F(util, av_log_set_callback)                                                                   \
    F(util, av_strerror)                                                                           \
    F(util, av_frame_alloc)                                                                        \
    F(util, av_frame_get_buffer)                                                                   \
    F(util, av_pix_fmt_desc_get)                                                                   \
    F(util, av_read_image_line)                                                                    \
    F(util, av_dict_get)                                                                           \
    F(util, av_dict_set)                                                                           \
    F(util, av_log_set_level)                                                                      \
    F(util, av_malloc)                                                                             \
    F(util, av_rescale_q)                                                                          \
    F(util, av_strdup)

struct libav {
#define LIBAV_FIELD(library, name) typeof(name) *name;
    LIBAV_FUNCTIONS(LIBAV_FIELD)
#undef LIBAV_FIELD
};

extern struct libav av;

/* Load the libraries. -ENOENT: a library is missing in the version for which this program was
 * built. */
int libav_load(void);

#endif
