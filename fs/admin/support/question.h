/* question: asks the user on standard error, and reads the answer from standard input. Callers
 * check cli_can_ask() first. Threads: that of the command. */
#ifndef VS_FS_ADMIN_SUPPORT_QUESTION_H
#define VS_FS_ADMIN_SUPPORT_QUESTION_H

#define QUESTION_ANSWER_BYTES 4100 /* A terminal limits its lines to 4,096. */

/* Ask "QUESTION [USUAL]: ". An empty answer stands for `usual`; if that is NULL, the question is
 * repeated. The answer has no blanks around it. False: the input has ended. */
bool question_ask(const char *question, const char *usual, char ret[QUESTION_ANSWER_BYTES]);

/* Ask "QUESTION [y/N] ". Everything but "y" and "yes" is a no. */
bool question_confirm(const char *fmt, ...) __attribute__((format(printf, 1, 2)));

#endif
