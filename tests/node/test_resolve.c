/* Tests that a name with several addresses gets each of them in turn (node/gossip/resolve.h). The
 * C library's resolver is replaced by one that answers at once. */
#include "node/gossip/resolve.h"

#include <arpa/inet.h>
#include <netdb.h>
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <string.h>

#include <cmocka.h>

#define ADDRESSES 3

static struct sockaddr_in6 six = {.sin6_family = AF_INET6};
static struct sockaddr_in fours[2] = {{.sin_family = AF_INET}, {.sin_family = AF_INET}};
static struct addrinfo answers[ADDRESSES];

/* Answers with an IPv6 address first, and two IPv4 addresses in a different order each time. */
int getaddrinfo_a(int mode, struct gaicb *list[], int count, struct sigevent *event)
{
    static size_t calls;
    (void)mode, (void)count, (void)event;
    calls++;
    assert_int_equal(inet_pton(AF_INET6, "2001:db8::1", &six.sin6_addr), 1);
    assert_int_equal(inet_pton(AF_INET, "192.0.2.1", &fours[calls % 2].sin_addr), 1);
    assert_int_equal(inet_pton(AF_INET, "192.0.2.2", &fours[1 - calls % 2].sin_addr), 1);
    answers[0] = (struct addrinfo){.ai_family = AF_INET6, .ai_addrlen = sizeof six};
    answers[0].ai_addr = (struct sockaddr *)&six;
    for (size_t i = 1; i < ADDRESSES; i++) {
        answers[i] = (struct addrinfo){.ai_family = AF_INET, .ai_addrlen = sizeof *fours};
        answers[i].ai_addr = (struct sockaddr *)&fours[i - 1];
        answers[i - 1].ai_next = &answers[i];
    }
    list[0]->ar_result = answers;
    return 0;
}

int gai_error(struct gaicb *question)
{
    (void)question;
    return 0;
}

void freeaddrinfo(struct addrinfo *list)
{
    assert_ptr_equal(list, answers);
}

static void expect_address(struct resolve *resolve, const char *name, const char *expected)
{
    char address[RESOLVE_ADDRESS_MAX];
    uint32_t tag;
    assert_true(resolve_begin(resolve, 7, name));
    assert_true(resolve_next(resolve, &tag, address));
    assert_string_equal(address, expected);
}

static void each_address_has_its_turn(void **state)
{
    static const char *const order[] = {"[2001:db8::1]", "192.0.2.1", "192.0.2.2", "[2001:db8::1]"};
    struct resolve *resolve = resolve_create();
    (void)state;
    for (size_t i = 0; i < sizeof order / sizeof *order; i++) {
        expect_address(resolve, "one.example", order[i]);
        expect_address(resolve, "other.example", order[i]);
    }
    resolve_destroy(&resolve);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(each_address_has_its_turn)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
