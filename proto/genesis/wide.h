/* Scans JSON many bytes at a time. On x86-64 it uses SSE2, which every such processor has.
 * Elsewhere a plain loop computes the same masks, and the compiler can vectorize it. */
#ifndef STAGGER_PROTO_WIDE_H
#define STAGGER_PROTO_WIDE_H

#include <stddef.h>
#include <stdint.h>
#include <string.h>

#ifdef __SSE2__
#include <emmintrin.h>
#endif

#define WIDE_TEXT 16  /* bytes that wide_plain() reads */
#define WIDE_BLOCK 64 /* bytes that wide_block() reads */

/* Masks with one bit for each byte of a block. */
struct wide_block {
    uint64_t quotes, backslashes, opens, closes; /* opens: { and [ */
};

/* Returns how many of the first WIDE_TEXT bytes of a JSON string can be copied unchanged:
 * printable ASCII other than quote and backslash. */
static inline unsigned wide_plain(const char *text)
{
#ifdef __SSE2__
    __m128i bytes = _mm_loadu_si128((const __m128i *)text);
    /* This includes the bytes above 127, which are negative. */
    __m128i odd = _mm_cmplt_epi8(bytes, _mm_set1_epi8(' '));
    odd = _mm_or_si128(odd, _mm_cmpeq_epi8(bytes, _mm_set1_epi8('"')));
    odd = _mm_or_si128(odd, _mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\')));
    unsigned mask = (unsigned)_mm_movemask_epi8(odd);
    return mask ? (unsigned)__builtin_ctz(mask) : WIDE_TEXT;
#else
    unsigned i = 0;
    while (i < WIDE_TEXT && text[i] >= ' ' && text[i] < 127 && text[i] != '"' && text[i] != '\\')
        i++;
    return i;
#endif
}

/* Computes the masks of quotes, backslashes and brackets for WIDE_BLOCK bytes. */
static inline void wide_block(const char *text, struct wide_block *block)
{
    memset(block, 0, sizeof *block);
#ifdef __SSE2__
    for (unsigned i = 0; i < WIDE_BLOCK; i += WIDE_TEXT) {
        __m128i bytes = _mm_loadu_si128((const __m128i *)(text + i));
        /* Setting this bit turns [ and ] into { and }, and no other character into either. */
        __m128i bracket = _mm_or_si128(bytes, _mm_set1_epi8(0x20));
        uint64_t quotes = (uint16_t)_mm_movemask_epi8(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('"')));
        uint64_t backs = (uint16_t)_mm_movemask_epi8(_mm_cmpeq_epi8(bytes, _mm_set1_epi8('\\')));
        uint64_t opens = (uint16_t)_mm_movemask_epi8(_mm_cmpeq_epi8(bracket, _mm_set1_epi8('{')));
        uint64_t closes = (uint16_t)_mm_movemask_epi8(_mm_cmpeq_epi8(bracket, _mm_set1_epi8('}')));
        block->quotes |= quotes << i;
        block->backslashes |= backs << i;
        block->opens |= opens << i;
        block->closes |= closes << i;
    }
#else
    for (unsigned i = 0; i < WIDE_BLOCK; i++) {
        block->quotes |= (uint64_t)(text[i] == '"') << i;
        block->backslashes |= (uint64_t)(text[i] == '\\') << i;
        block->opens |= (uint64_t)((text[i] | 0x20) == '{') << i;
        block->closes |= (uint64_t)((text[i] | 0x20) == '}') << i;
    }
#endif
}

#endif
