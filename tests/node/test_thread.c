/* Tests that a thread starts however small its requested stack is (node/base/thread.h). */
#include "node/base/thread.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdint.h>

#include <cmocka.h>

/* Sets the int at `context` to 1, to show that the thread has run. */
static void *set_flag_in_thread(void *context)
{
    *(int *)context = 1;
    return NULL;
}

static void thread_starts_with_any_stack_size(void **state)
{
    (void)state;
    for (size_t stack = 0; stack <= 65536; stack += 32768) {
        pthread_t thread;
        int answered = 0;
        assert_true(thread_start(&thread, stack, set_flag_in_thread, &answered));
        assert_int_equal(pthread_join(thread, NULL), 0);
        assert_int_equal(answered, 1);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(thread_starts_with_any_stack_size)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
