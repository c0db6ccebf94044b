/* Tests which commands in a container count as the node's start, and which binary they name. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "node/docker/look.h"
#include "node/docker/start_command.h"

static json_t *parse_json(const char *text)
{
    json_t *value = json_loads(text, 0, NULL);
    assert_non_null(value);
    return value;
}

static void only_what_just_starts_the_node_is_repeated(void **state)
{
    static const struct {
        const char *words;
        bool is_repeated;
    } cases[] = {
        {"[\"/sekaid\",\"--home\",\"/x\",\"start\"]", true},
        {"[\"/scaller\",\"start\",\"--restart\",\"5\"]", true},
        {"[\"env\",\"GOGC=50\",\"nice\",\"-n\",\"5\",\"sekaid\",\"start\"]", true},
        {"[\"cosmovisor\",\"run\",\"start\"]", true},
        {"[\"bash\",\"-lc\",\"cd /x && A=b exec sekaid start 2>&1 | tee log\"]", true},
        {"[\"sh\",\"-c\",\"sekaid init x && sekaid start\"]", false},
        {"[\"sh\",\"-c\",\"rm -r data\\nsekaid start\"]", false},
        {"[\"sh\",\"-c\",\"sekaid start; sekaid unsafe-reset-all\"]", false},
        {"[\"sh\",\"-c\",\"sekaid start --moniker $(/init)\"]", false},
        {"[\"sh\",\"-c\",\"echo words | /scaller join\"]", false},
        {"[\"sh\",\"/boot.sh\",\"start\"]", false},
        {"[\"/boot\",\"start\"]", false},
        {"[\"/sekaid\",\"init\",\"start\"]", false},
        {"[\"cosmovisor\",\"run\",\"--home\",\"/x\",\"start\"]", true},
        {"[\"cosmovisor\",\"run\",\"tendermint\",\"unsafe-reset-all\"]", false},
        {"[\"sh\",\"-c\",\"tee priv_validator_key.json; sekaid start\"]", false},
        {"[\"sh\",\"-c\",\"sekaid start || tee genesis.json\"]", false},
        {"[\"01-init.sh\",\"sekaid\",\"start\"]", false},
        {"[\"bash\"]", false},
        {"[]", false},
    };
    (void)state;
    for (size_t i = 0; i < sizeof cases / sizeof *cases; i++) {
        json_t *words = parse_json(cases[i].words);
        json_t *chosen = start_command_choose(words, "sekaid start --home /sekai");
        if (cases[i].is_repeated ? !json_equal(chosen, words) : chosen != NULL)
            fail_msg("%s", cases[i].words);
        json_decref(chosen);
        json_decref(words);
    }
}

static void assert_program(const char *path, const char *args, const char *program)
{
    struct docker_container seen;
    struct fault unused;
    json_t *body = json_pack("{s:s, s:o}", "Path", path, "Args", parse_json(args));
    assert_false(docker_container_read(body, &seen, &unused)); /* it has nothing else */
    assert_string_equal(seen.program, program);
    json_decref(body);
}

static void the_binary_is_read_from_the_containers_command(void **state)
{
    (void)state;
    assert_program("/tini", "[\"--\",\"sekaid\",\"start\"]", "sekaid");
    assert_program("/bin/sekaid", "[\"--home\",\"/x\",\"--trace\",\"start\"]", "/bin/sekaid");
    assert_program("/scaller", "[\"start\"]", "/sekaid");
    assert_program("/scaller", "[\"wait\"]", "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_what_just_starts_the_node_is_repeated),
        cmocka_unit_test(the_binary_is_read_from_the_containers_command),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
