/* Compiles a text file into the program, as a string. It stands outside of functions:
 *
 *     static const char *const page = EMBEDDED_TEXT{
 *     #embed "page.html" suffix(, 0)
 *     };
 *
 * Every file with #embed includes this header. Debian's ccache does not know #embed, and would keep
 * the old object after the text has changed. It compares the preprocessor's whole output only if
 * a source or header has the word __TIME__, as this comment does. */
#ifndef STAGGER_PROTO_BASE_EMBEDDED_H
#define STAGGER_PROTO_BASE_EMBEDDED_H

/* The bytes are unsigned, since those of UTF-8 do not fit a signed char. */
#define EMBEDDED_TEXT (const char *)(const unsigned char[])

#endif
