/* xml: the elements of an object store's response; the wrapper of expat.
 *
 * Pure. Threads: any. */
#ifndef VS_NODE_S3_XML_H
#define VS_NODE_S3_XML_H

#define S3_XML_TEXT_BYTES 1100 /* The longest name of an object has 1024. */

struct s3_xml_element {
    const char *path; /* such as "/Error/Code" */
    const char *text; /* decoded; of an element with children, what follows the last one */
    bool is_whole;    /* False: the text is too long, or the document breaks off in it. */
};

typedef void s3_xml_fn(void *arg, const struct s3_xml_element *element);

/* Call `fn` at the end of each element. -VS_ECORRUPT: the document is malformed or truncated, is
 * nested too deeply, or has a DTD; `fn` has seen what came before. -ENOMEM. */
int s3_xml_each(const char *xml, s3_xml_fn *fn, void *arg);

#endif
