/* Tests which signatures are valid: those of RFC 8032, and the further ones that CometBFT 0.38
 * and later accept (ZIP-215). */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "proto/base/ed25519.h"
#include "proto/base/encoding.h"

#define COUNT(list) (sizeof(list) / sizeof *(list))

static const uint8_t message[] = "vote";
#define SIZE (sizeof message - 1)

/* Every encoding of the eight points of small order: x = 0 has two signs, and y = 0 and 1 can
 * also be written as p and p + 1. */
static const char *const small[] = {
    "0000000000000000000000000000000000000000000000000000000000000000",
    "0000000000000000000000000000000000000000000000000000000000000080",
    "0100000000000000000000000000000000000000000000000000000000000000",
    "0100000000000000000000000000000000000000000000000000000000000080",
    "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc05",
    "26e8958fc2b227b045c3f489f2ef98f0d5dfac05d3c63339b13802886d53fc85",
    "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac037a",
    "c7176a703d4dd84fba3c0b760d10670f2a2053fa2c39ccc64ec7fd7792ac03fa",
    "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "ecffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
    "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "edffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
    "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff7f",
    "eeffffffffffffffffffffffffffffffffffffffffffffffffffffffffffffff",
};

/* A key and an R of small order are accepted with s = 0, and refused with s = 1. */
static void test_small_points(void **state)
{
    (void)state;
    for (size_t a = 0; a < COUNT(small); a++)
        for (size_t r = 0; r < COUNT(small); r++) {
            uint8_t key[ED25519_KEY_SIZE], signature[ED25519_SIGNATURE_SIZE] = {0};
            assert_true(hex_decode(small[a], 64, key, sizeof key));
            assert_true(hex_decode(small[r], 64, signature, 32));
            if (!ed25519_verify(key, signature, message, SIZE))
                fail_msg("key %s, R %s: refused", small[a], small[r]);
            signature[32] = 1; /* s = 1, and B is not the identity */
            assert_false(ed25519_verify(key, signature, message, SIZE));
        }
}

/* A signature whose R has a point of order 2 added is accepted, but not with any bit flipped. */
static void test_a_point_beside(void **state)
{
    (void)state;
    uint8_t key[ED25519_KEY_SIZE], signature[ED25519_SIGNATURE_SIZE];
    assert_true(hex_decode("ea4a6c63e29c520abef5507b132ec5f9954776aebebe7b92421eea691446d22c", 64,
                           key, sizeof key));
    assert_true(hex_decode("ebb7d5cf42eb3589cf776b73bb7991ea5ff37e27cfce260e0054209e3a92be15"
                           "79ea0eb19754e771023c9a1979e881d42b6ea856b2e0f5f60915f5f995078b0d",
                           128, signature, sizeof signature));
    assert_true(ed25519_verify(key, signature, message, SIZE));
    assert_false(ed25519_verify(key, signature, message, SIZE - 1));
    for (size_t bit = 0; bit < 8 * sizeof signature; bit++) {
        signature[bit / 8] ^= (uint8_t)(1u << bit % 8);
        assert_false(ed25519_verify(key, signature, message, SIZE));
        signature[bit / 8] ^= (uint8_t)(1u << bit % 8);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_small_points),
        cmocka_unit_test(test_a_point_beside),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
