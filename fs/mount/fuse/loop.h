/* loop: threads that read requests of the kernel and call the callbacks.
 *
 * Happy path: one thread, and one more whenever all are busy, up to FUSE_LOOP_THREADS_MAX. SIGINT,
 * SIGTERM or an unmount ends the loop. After a signal, new requests are refused with ENOTCONN until
 * no message to the kernel is in progress (notify_close, announce_close); requests that were read
 * before are answered as usual. libfuse's own loop is not used because it drops requests that it
 * reads while it ends: the kernel then keeps a directory locked for them, and a message that needs
 * that lock waits for ever.
 *
 * Failure: -EAGAIN if no thread can be started. There is one loop per process. */
#ifndef VS_FS_MOUNT_FUSE_LOOP_H
#define VS_FS_MOUNT_FUSE_LOOP_H

#define FUSE_LOOP_THREADS_MAX 16
/* Of these, so many may wait for metadata and stores. The others always read requests. */
#define FUSE_LOOP_CALLS_MAX   8

struct vsfs;

/* From now on a signal ends the loop, even one that arrives before the loop runs. When the loop
 * ends, the signals are released, so that a second one ends the process at once. A worker leaves
 * that to its supervisor, because it may get one signal twice: directly, and forwarded. */
void fuse_loop_catch_signals(void);
void fuse_loop_release_signals(void); /* Allowed also if the signals were not caught. */

/* Returns when the loop has ended, fs->notify is closed and no callback runs. After a signal the
 * time limit of fs/mount/start/stop_limit.h is running. `on_end`, unless NULL, is called before the
 * wait for the callbacks, which may take as long as a spin-up. */
int fuse_loop_run(struct vsfs *fs, void (*on_end)(void *arg), void *arg);

/* Read no more requests, and wait until those that were read are answered. False: that takes longer
 * than `timeout_ms`. fuse_loop_resume() undoes it in both cases. */
bool fuse_loop_pause(unsigned timeout_ms);
void fuse_loop_resume(void);

/* Ask whether the calling thread may do work that blocks. This saves two changes of thread for a
 * request. True: it is a thread of the loop, others read the next requests, and
 * fuse_loop_call_end() must follow. */
bool fuse_loop_call_begin(void);
void fuse_loop_call_end(void);

#endif
