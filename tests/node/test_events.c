/* Tests what goes into an event: texts without their secrets, and a binary's checksum
 * (node/events/events.h, node/binary/digest.h). */
#include <pthread.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "node/base/file.h"
#include "node/base/json_secret.h"
#include "node/events/events.h"

#define KEY "0123456789abcdef0123456789abcdef"
#define FILE_BYTES (1 << 20)
#define HASHES 64 /* by each thread */

static void expect_hidden(const char *text, const char *expected)
{
    json_auto_t *given = json_string(text);
    json_auto_t *hidden = json_copy_masked(given);
    assert_string_equal(json_string_value(hidden), expected);
}

static void each_url_loses_its_secrets(void **state)
{
    (void)state;
    expect_hidden("https://anna:x@rpc.example/v2/" KEY "/status?token=y fails",
                  "https://***@rpc.example/v2/***/status?token=*** fails");
    expect_hidden("\"http://a.example/" KEY "\" and wss://b.example/" KEY,
                  "\"http://a.example/***\" and wss://b.example/***");
    expect_hidden("https://a.example:8443/bot123:AAH-dqTcv_CHvGWJxfSeofSAsKPALDsaw/sendMessage",
                  "https://a.example:8443/bot123:***/sendMessage");
    expect_hidden("://", "://");
}

static void paths_and_images_stay_whole(void **state)
{
    static const char *const texts[] = {
        "stagger unpause --config /etc/stagger/cosmoshub-4-validator-2027.conf",
        "registry.example/chain/gaiad-hotfix-2027-01-05:v1",
        "http://a.example fails to open /var/lib/docker/volumes/" KEY "/_data"};
    (void)state;
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++)
        expect_hidden(texts[i], texts[i]);
}

struct hashed_file {
    FILE *stream;
    uint8_t hash[HASH_SIZE];
    int wrong_count;
};

static void *hash_repeatedly(void *context)
{
    struct hashed_file *file = context;
    uint8_t hash[HASH_SIZE];
    for (int i = 0; i < HASHES; i++)
        file->wrong_count += !file_hash(fileno(file->stream), hash, NULL) ||
                             memcmp(hash, file->hash, sizeof hash) != 0;
    return NULL;
}

static void two_binaries_can_be_hashed_at_the_same_time(void **state)
{
    static char content[FILE_BYTES];
    struct hashed_file files[2] = {{.stream = tmpfile()}, {.stream = tmpfile()}};
    pthread_t thread;
    (void)state;
    for (int i = 0; i < 2; i++) {
        memset(content, 'a' + i, sizeof content);
        assert_non_null(files[i].stream);
        assert_int_equal(fwrite(content, sizeof content, 1, files[i].stream), 1);
        assert_int_equal(fflush(files[i].stream), 0);
        assert_true(file_hash(fileno(files[i].stream), files[i].hash, NULL));
    }
    assert_int_equal(pthread_create(&thread, NULL, hash_repeatedly, &files[0]), 0);
    (void)hash_repeatedly(&files[1]);
    assert_int_equal(pthread_join(thread, NULL), 0);
    for (int i = 0; i < 2; i++) {
        assert_int_equal(fclose(files[i].stream), 0);
        assert_int_equal(files[i].wrong_count, 0);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(each_url_loses_its_secrets), cmocka_unit_test(paths_and_images_stay_whole),
        cmocka_unit_test(two_binaries_can_be_hashed_at_the_same_time)};
    return cmocka_run_group_tests_name("events", tests, NULL, NULL);
}
