/* Tests what the agent asks the operator to do after it has replaced a container of Docker
 * Compose. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#include <cmocka.h>

#include "node/docker/pair.h"

static void a_hook_replaces_the_reminder_about_compose(void **unused)
{
    (void)unused;
    struct docker_seen seen = {.node = {.exists = true,
                                        .compose = true,
                                        .id = "b",
                                        .replaces = "a",
                                        .image = "2",
                                        .image_name = "node:v2",
                                        .restart = "no"},
                               .previous = {.exists = true,
                                            .compose = true,
                                            .id = "a",
                                            .image = "1",
                                            .image_name = "node:v1",
                                            .restart = "no"},
                               .name = "node",
                               .replaced = "a",
                               .image = "2"};
    struct fault said;
    for (int variant = 0; variant < 4; variant++) {
        bool has_new_hash = variant >= 2;
        seen.has_image_hook = variant % 2 == 1;
        seen.node.hash[0] = has_new_hash ? 'h' : '\0';
        assert_int_equal(docker_next(STEP_REINIT, &seen, &said).action, PAIR_DONE);
        assert_int_equal(strstr(said.text, "set `image: node:v2`") == NULL, seen.has_image_hook);
        assert_int_equal(strstr(said.text, "--no-recreate") == NULL, has_new_hash);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_hook_replaces_the_reminder_about_compose),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
