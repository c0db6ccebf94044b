"""The lints, tried on small made-up trees: each must catch what it is for, and nothing else."""
import unittest

from tests.lint import concerns
from tests.lint import csource
from tests.lint import requirements as founding
from tests.lint import architecture
from tests.lint import includes
from tests.lint import links
from tests.lint import prose
from tests.lint import symbols
from tests.lint import duplicate_symbols as twice

from tests.mutations import variants

ARCHIVE = "lib.a[view.c.o]: "


def lint_includes(files):
    return includes.check(sorted(files), files.get, lambda name: name in files)


def lint_symbols(names, source="", elsewhere=""):
    listing = "\n".join(ARCHIVE + name + " U         " for name in names) + "\n" + elsewhere
    return symbols.check(listing, lambda name: source)


class Concerns(unittest.TestCase):
    ROWS = 'ROW(DISK_FULL, "disk-full", DOWN, "the disk is full")\nROW(CLOCK_OFF, "clock-off", CARE, "its clock is off")\n'
    SCENE = '@scene("disk-full", says="is full")\ndef full(world): ...\n'

    def complaints(self, scenes, tests="", unplayed=()):
        played = set(concerns.list_scene_codes(scenes))
        return list(concerns.check(concerns.list_codes(self.ROWS), played, tests, set(unplayed)))

    def test_a_scene_or_a_test_names_each_code(self):
        self.assertEqual(self.complaints(self.SCENE, 'assert code == "clock-off"'), [])
        self.assertEqual(self.complaints(self.SCENE, "expect(PROBLEM_CLOCK_OFF);"), [])

    def test_one_without_is_named(self):
        (line,) = self.complaints(self.SCENE, "expect(PROBLEM_CLOCK_OFF_TOO);")
        self.assertIn("'clock-off'", line)

    def test_a_scene_means_a_code(self):
        (line,) = self.complaints(self.SCENE + '@scene("clock-of")\ndef clock(world): ...', unplayed=["clock-off"])
        self.assertIn("'clock-of'", line)

    def test_a_code_with_a_scene_leaves_the_list(self):
        (line,) = self.complaints(self.SCENE, unplayed=["clock-off", "disk-full"])
        self.assertIn("remove 'disk-full'", line)


class Includes(unittest.TestCase):
    def test_the_right_direction_passes(self):
        self.assertEqual(lint_includes({
            "coord/view.h": "#include <stdint.h>\n",
            "coord/view.c": '#include "coord/view.h"\n#include <string.h>\n',
            "coord/hash.c": "#include <openssl/sha.h>\n",
            "proto/base/codec.h": '#include "coord/view.h"\n',
            "node/chain/chain.h": '#include "node/keys/signer.h"\n',
            "proto/chain/kira.c": '#include "proto/chain/chain.h"\n#include "proto/base/codec.h"\n',
            "proto/chain/chain.h": "",
            "node/keys/signer.h": "",
            "sim/run/sim.h": '#include "coord/view.h"\n#include <time.h>\n',
            "node/main.c": '#include "node/chain/chain.h"\n#include "sim/run/sim.h"\n',
            "tests/test_view.c": '#include "coord/view.h"\n#include "sim/run/sim.h"\n',
        }), [])

    def test_node_and_sim_do_not_see_each_other(self):
        files = {"node/base/loop.c": '#include "sim/run/sim.h"\n', "sim/run/sim.c": '#include "node/base/loop.h"\n',
                 "node/base/loop.h": "", "sim/run/sim.h": ""}
        self.assertEqual(lint_includes(files), [
            'node/base/loop.c:1: node/ may not see sim/ ("sim/run/sim.h")',
            'sim/run/sim.c:1: sim/ may not see node/ ("node/base/loop.h")'])

    def test_rooms_include_what_the_list_says(self):
        files = {"node/feed/a.h": '#include "node/agent/b.h"\n', "node/agent/b.h": '#include "node/feed/a.h"\n',
                 "node/c.h": "", "sim/attic/d.c": '#include "sim/devnet/app/e.h"\n',
                 "sim/devnet/app/e.h": '#include "sim/devnet/f.h"\n', "sim/devnet/f.h": '#include "sim/devnet/app/e.h"\n'}
        self.assertEqual(lint_includes(files), [
            "node/c.h:1: stands in no room; tests/lint/modules.txt lists them",
            'node/feed/a.h:1: node/feed/ may not see node/agent/ ("node/agent/b.h")',
            "sim/attic/d.c:1: stands in no room; tests/lint/modules.txt lists them",
            'sim/devnet/app/e.h:1: sim/devnet/app/ may not see sim/devnet/ ("sim/devnet/f.h")'])

    def test_embed_needs_its_header(self):
        files = {"sim/run/a.c": '#embed "a.txt"\n', "proto/base/embedded.h": "",
                 "sim/run/b.c": '#include "proto/base/embedded.h"\n#embed "b.txt"\n'}
        self.assertEqual([line.split(":")[0] for line in lint_includes(files)], ["sim/run/a.c"])

    def test_a_file_lists_the_rooms(self):
        self.assertEqual(includes.read_rooms("# room: may include\nnode/a:\nnode/b/c: a base\n"),
                         {"node/a": [], "node/b/c": ["a", "base"]})

    def test_rooms_may_include_only_those_above_them(self):
        above = set()
        for room, others in includes.ROOMS.items():
            house = room.split("/")[0]
            self.assertLessEqual({f"{house}/{other}" for other in others}, above, room)
            above.add(room)

    def test_guards_name_their_headers(self):
        def guard(name):
            return f"/* What it is. */\n#ifndef {name}\n#define {name}\n#endif\n"
        files = {"node/a/file.h": guard("STAGGER_NODE_FILE_H"), "node/b/file.h": guard("STAGGER_NODE_FILE_H"),
                 "node/b/wire.h": guard("STAGGER_NODE_B_WIRE_H"), "proto/c/value.h": guard("STAGGER_SIM_VALUE_H"), "sim/d/e.h": ""}
        self.assertEqual(includes.check_guards(sorted(files), files.get), [
            "node/b/file.h:1: its guard is not STAGGER_NODE_B_FILE_H",
            "proto/c/value.h:1: its guard is not STAGGER_PROTO_C_VALUE_H",
            "sim/d/e.h:1: its guard is not STAGGER_SIM_D_E_H"])

    def test_nobody_looks_up(self):
        files = {"coord/a.c": '#include "proto/base/b.h"\n', "proto/base/b.h": '#include "sim/run/c.h"\n',
                 "sim/run/c.h": '#include "tests/d.h"\n', "tests/d.h": ""}
        self.assertEqual(len(lint_includes(files)), 3)

    def test_what_drivers_share_is_no_driver(self):
        files = {"proto/chain/kira.c": '#include "proto/chain/chain.h"\n#include "proto/chain/dcl.h"\n',
                 "proto/chain/chain.h": "", "proto/chain/dcl.h": ""}
        self.assertEqual(lint_includes(files), [
            'proto/chain/kira.c:2: a driver may not see another driver ("proto/chain/dcl.h")'])

    def test_generated_types_stay_inside_proto(self):
        files = {"proto/message/kira.proto": "", "proto/tx/tx.c": '#include "kira.pb-c.h"\n#include <protobuf-c/protobuf-c.h>\n',
                 "proto/tx/internal.h": '#include "kira.pb-c.h"\n', "proto/tx/old.c": '#include "gone.pb-c.h"\n',
                 "proto/tx/tx.h": '#include "kira.pb-c.h"\n', "node/rpc/a.c": '#include "kira.pb-c.h"\n',
                 "node/rpc/b.c": "#include <protobuf-c/protobuf-c.h>\n"}
        self.assertEqual([line.split(":")[0] for line in lint_includes(files)],
                         ["node/rpc/a.c", "node/rpc/b.c", "proto/tx/old.c", "proto/tx/tx.h"])

    def test_the_core_opens_nothing(self):
        for header in ("time.h", "sys/socket.h", "stdatomic.h", "unistd.h", "math.h", "openssl/rand.h"):
            self.assertEqual(len(lint_includes({"coord/a.c": f"#include <{header}>\n"})), 1, header)

    def test_one_file_hashes(self):
        wrong = lint_includes({"coord/a.c": "#include <openssl/sha.h>\n",
                               "coord/b.c": "\n#  include <openssl/evp.h>\n"})
        self.assertEqual(len(wrong), 1)
        self.assertTrue(wrong[0].startswith("coord/b.c:2: SHA-256 is already used by coord/a.c"))

    def test_a_driver_sees_no_driver(self):
        files = {"proto/chain/kira.c": '#include "proto/chain/dcl.h"\n#include "node/driver/docker.h"\n'
                                             '#include "proto/chain/kira.h"\n#include "proto/chain/chain.h"\n',
                 "proto/chain/dcl.h": "", "proto/chain/kira.h": "", "node/driver/docker.h": "",
                 "proto/chain/chain.h": ""}
        self.assertEqual([line.split(":")[1] for line in lint_includes(files)], ["1", "2"])

    def test_names_start_at_the_root_and_exist(self):
        files = {"sim/run/a.c": '#include "b.h"\n#include "sim/../coord/c.h"\n#include "sim/run/none.h"\n'
                                '#include "sim/run/d.c"\n', "sim/run/b.h": "", "sim/run/d.c": ""}
        self.assertEqual(len(lint_includes(files)), 4)

    def test_comments_are_not_read(self):
        self.assertEqual(lint_includes({"coord/a.c": '/*\n#include <time.h>\n*/\n// #include <time.h>\n'}),
                         [])


class Links(unittest.TestCase):
    PAGES = {"README.md": "", "node/AGENT.md": "# The agent\n\n## Files in `dir`\n\n## Files in `dir`\n"}

    def lint(self, text):
        files = {**self.PAGES, "README.md": text}
        return links.check(sorted(files), files.get, lambda name: name in files)

    def test_links_that_lead_somewhere_pass(self):
        self.assertEqual(self.lint("# Here\n[a](node/AGENT.md) [b](node/AGENT.md#files-in-dir-1) [c](#here)\n"
                                   "[d](https://example.org/x) `[e](gone)`\n\n    [f](gone)\n"), [])

    def test_lost_files_and_headings_are_caught(self):
        self.assertEqual(self.lint("\n[a](AGENT.md)\n[b](node/AGENT.md#flies) [c](#here)\n"), [
            "README.md:2: (AGENT.md): AGENT.md does not exist",
            "README.md:3: (node/AGENT.md#flies): node/AGENT.md has no heading #flies",
            "README.md:3: (#here): README.md has no heading #here"])

    def test_links_after_code_are_followed(self):
        self.assertEqual(len(self.lint("    code\n\n[a](AGENT.md)\n")), 1)


class Architecture(unittest.TestCase):
    def find_places(self, tree):
        return [line.split(": ")[0] for line in architecture.find_violations(sorted(tree), tree.get)]

    def test_only_the_owner_works_on_the_node(self):
        text = "/* runtime_kill() */\nruntime_kill(runtime);\n"
        tree = dict.fromkeys(("node/agent/owner.c", "node/runtime/a.c", "node/guard/key.c"), text)
        self.assertEqual(self.find_places(tree), ["node/guard/key.c:2"])

    def test_only_the_gate_reads_force(self):
        text = "if (request->force)\nif (desk->restart.request.now)\nif (memory->forced)\n"
        tree = dict.fromkeys(("node/agent/stop_gate.c", "node/agent/precheck.c"), text)
        self.assertEqual(self.find_places(tree), [f"node/agent/precheck.c:{line}" for line in (1, 2, 3)])

    def test_a_stop_without_the_gate_is_found(self):
        found = architecture.find_missing_gates(lambda path: "/* stop_decide() */")
        self.assertEqual({line.split(":")[0] for line in found}, set(architecture.GATES))

    def test_only_the_vitals_picture_the_node(self):
        text = (
            "feed_own(agent->feed);\nall->witnesses[0];\nagent->node_started_ms;\n"
            "agent->vitals.run.answers = true;\nagent->alarm.answer;\nagent->vitals.run.number == 1;\n"
        )
        tree = {"node/upgrade/a.c": text, "node/guard/health.c": ""}
        places = [f"node/upgrade/a.c:{line}" for line in range(1, 6)]
        self.assertEqual(self.find_places(tree), ["node/guard/health.c:1", *places])

    def test_the_agent_reads_the_last_alarm_only_to_tell_it(self):
        tree = dict.fromkeys(("node/agent/wait.c", "node/agent/metrics.c"), "agent->alarm.answer;\n")
        self.assertEqual(self.find_places(tree), ["node/agent/wait.c:1"])

    def test_no_check_reads_the_earlier_concerns(self):
        files = ("node/status/concern_node.c", "node/status/concern_keep.c")
        tree = dict.fromkeys(files, "agent->concerns->count;\n")
        self.assertEqual(self.find_places(tree), ["node/status/concern_node.c:1"])

    def test_the_core_has_no_broken_variant(self):
        tree = dict.fromkeys(("coord/draw.c", "tests/mutations/a.c"), "if (BROKEN(FLOOR))\n")
        self.assertEqual(self.find_places(tree), ["coord/draw.c:1"])


class Variants(unittest.TestCase):
    """Broken variants of the rules, where the rules have changed since."""
    RULE = "bool due(int a)\n{\n    return a > 1 &&\n        a < 9;\n}\n"

    def lint(self, *variants_of, catcher="    by worlds\n"):
        text = "# a comment\n" + "".join(f"{name}  wrong\n{catcher}    in coord/a.c\n    - {old}\n    + {new}\n"
                                         for name, old, new in variants_of)
        return variants.read(text), variants.check(variants.read(text), {"coord/a.c": self.RULE}.get)

    def test_what_stands_there_once_passes(self):
        read, complaints = self.lint(("FIRST", "a > 1 && a < 9", "true"), ("SECOND", "a > 1 && a < 9", "a > 1"))
        self.assertEqual(complaints, [])
        self.assertIn("return (variant_is(2) ? (a > 1) : ((variant_is(1) ? (true) : (a > 1 &&\n        a < 9))));",
                      variants.apply(read, "coord/a.c", self.RULE))

    def test_what_is_gone_or_stands_there_twice_is_caught(self):
        self.assertIn("0 times", self.lint(("GONE", "a > 2", "true"))[1][0])
        self.assertIn("3 times", self.lint(("VAGUE", "a", "b"))[1][0])

    def test_what_is_in_the_way_of_another_is_caught(self):
        self.assertIn("overlaps that of FIRST", self.lint(("FIRST", "a > 1 && a < 9", "true"), ("SECOND", "a < 9", "true"))[1][0])

    def test_somebody_has_to_catch_it(self):
        self.assertIn("nobody", self.lint(("FREE", "a < 9", "true"), catcher="")[1][0])


class Symbols(unittest.TestCase):
    def test_clock_file_socket_entropy_environment_are_caught(self):
        for name in ("time", "clock_gettime", "fopen", "open", "socket", "rand", "getrandom",
                     "RAND_bytes", "getenv", "printf", "stderr", "pthread_create", "setlocale", "exp",
                     "realloc", "qsort", "__errno_location"):
            self.assertEqual(lint_symbols([name]), [f"view.c.o: the core may not use {name}"])

    def test_what_is_listed_passes(self):
        self.assertEqual(lint_symbols(["memcpy", "EVP_DigestUpdate", "__assert_fail", "snprintf"]), [])

    def test_instruments_pass(self):
        self.assertEqual(lint_symbols([
            "__asan_report_load4", "__ubsan_handle_add_overflow_abort", "__gcov_init",
            "__sanitizer_cov_trace_cmp4", "__start___sancov_guards", "__sancov_lowest_stack"]), [])

    def test_other_objects_of_the_archive_count(self):
        there = "lib.a[draw.c.o]: draw_make T 0 10"
        self.assertEqual(lint_symbols(["draw_make"], elsewhere=there), [])
        hidden = "lib.a[draw.c.o]: draw_make t 0 10"
        self.assertEqual(len(lint_symbols(["draw_make"], elsewhere=hidden)), 1)

    def test_listing_with_headings(self):
        listing = "lib.a[view.c.o]:\ntime U         \nview_create T 0 10\n"
        self.assertEqual(symbols.undefined(listing), {"view.c.o": {"time"}})

    def test_memory_is_taken_by_create_only(self):
        good = "struct view *view_create(void)\n{\n    return malloc(8);\n}\n" \
               "void view_destroy(struct view **view)\n{\n    free(*view);\n    *view = NULL;\n}\n"
        bad = "void view_block(struct view *view)\n{\n    view->tail = calloc(1, 8); /* free(x) */\n}\n"
        self.assertEqual(lint_symbols(["malloc", "free"], good), [])
        self.assertEqual(lint_symbols(["calloc"], good + bad), [
            "view.c.o: view_block() calls calloc(); only *_create and *_destroy may"])

    def test_helpers_of_create_may_help_nobody_else(self):
        helper = "static void *allocate(void)\n{\n    return malloc(8);\n}\n" \
                 "void *view_create(void)\n{\n    return allocate();\n}\n"
        other = "void *view_block(void)\n{\n    return allocate();\n}\n"
        self.assertEqual(lint_symbols(["malloc"], helper), [])
        self.assertEqual(len(lint_symbols(["malloc"], helper + other)), 1)


class Functions(unittest.TestCase):
    SOURCE = """#define LOOP(x) \\
    do { x; \\
    } while (0)
static const struct row rows[] = {
    {"}", '{'},
};
struct pair { int a, b; };

/* returns { nothing } */
static int
twice(int value)
{
    if (value) {
        return 2 * value;
    }
    return 0;
}

void call_back(int (*run)(int), struct pair pair)
{
    run(pair.a);
}
"""

    def test_functions_are_found(self):
        found = [(name, first, last) for name, first, last, _ in csource.functions(self.SOURCE)]
        self.assertEqual(found, [("twice", 10, 17), ("call_back", 19, 22)])


class Prose(unittest.TestCase):
    def lint(self, path, text):
        return prose.check([path], lambda _: text)

    def test_machine_paths_are_caught(self):
        for text in ("see /" + "work/main", "in '/ho" + "me/ann/src/x'", "from eu." + "pkg.dev/x"):
            self.assertEqual(len(self.lint("README.md", text)), 1, text)

    def test_ordinary_prose_passes(self):
        self.assertEqual(self.lint("README.md", "clockwork/main.c, ../work, home/page, the network/work"),
                         [])

    def test_shared_data_is_for_tests_and_documents(self):
        self.assertEqual(len(self.lint("sim/genesis.c", '"../sha' + 'red/data"')), 1)
        self.assertEqual(self.lint("tests/test_genesis.c", '"../sha' + 'red/data"'), [])
        self.assertEqual(self.lint("sim/README.md", "../sha" + "red/data"), [])


class Founding(unittest.TestCase):
    DOCUMENT = "# Title\n\nIt halts. `Then` it goes\non.\n\n* one\n* two. Three\n\n```\n{\n  \"a\": 1\n```\n"
    FILES = {"tests/a.c": "static void halts(void **state)\n", "tests/b.py": "    def goes(self):\n", "sim/c.scn": ""}

    def lint(self, *pieces, document=None):
        text = "\n".join(("# A.md", *("\t".join(piece) for piece in pieces)))
        return list(founding.check(founding.read(text), self.FILES.get, lambda _: document))

    def test_sentences(self):
        self.assertEqual(founding.sentences(self.DOCUMENT),
                         ["It halts.", "`Then` it goes on.", "* one", "* two.", "Three", '"a": 1'])

    def test_pieces_that_are_shown(self):
        pieces = (("It halts", "halt", "a.c:halts"), ("goes on", "goes on", "b.py:goes"), ("* one", "one", "../sim/c.scn"),
                  ("* two", "two", "", "pending"), ("Three", "three", "a.c"), ('"a"', "a", "", "an example"))
        self.assertEqual(self.lint(*pieces, document=self.DOCUMENT), [])
        self.assertEqual(self.lint(*pieces[1:], document=self.DOCUMENT), ["A.md: nothing shows: It halts."])

    def test_pieces_that_are_not(self):
        self.assertEqual(self.lint(("x", "one two three four five six", "a.c")), ["x: 1 to 5 words expected"])
        self.assertEqual(self.lint(("x", "halt")), ["halt: neither a test nor a reason"])
        for test in ("a.c:goes", "b.py:halts", "d.c"):
            self.assertEqual(self.lint(("x", "halt", test)), [f"halt: there is no {test}"])
        self.assertEqual(self.lint(("x", "halt", "a.c"), document=""), ["A.md does not say: x"])


class Twice(unittest.TestCase):
    def test_a_name_with_two_functions(self):
        listing = "\nlib.a:one.c.o:0000 T find\nlib.a:one.c.o:0010 t only_here\nlib.a:two.c.o:0000 T find\nlib.a:two.c.o:0010 t only_here\n"
        self.assertEqual(twice.twice(listing), {"find": ["lib.a:one.c.o", "lib.a:two.c.o"]})


if __name__ == "__main__":
    unittest.main()
