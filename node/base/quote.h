/* Shortens what a program has said, so that a message which quotes it has room for the reason. */
#ifndef STAGGER_NODE_BASE_QUOTE_H
#define STAGGER_NODE_BASE_QUOTE_H

/* Removes the folders from each absolute path in `line` that ends in the file name of `program`.
 * The loader repeats that path before and after its reason:
 *
 *     /srv/v2/bin/simd: version `GLIBC_2.38' not found (required by /srv/v2/bin/simd)
 *     simd: version `GLIBC_2.38' not found (required by simd) */
void quote_shorten_program_paths(char *line, const char *program);

#endif
