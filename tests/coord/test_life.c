/* Tests the table of a version's life (coord/life.h), and that coord/HOST.md prints it. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>

#include <cmocka.h>

#include "coord/life.h"

#define PAGE_MAX 30000
#define ROW_MAX 300

static struct life life;
static struct life_sight sight;

/* A turn is to replace v1 by v2, on a host whose driver sees versions. */
static int set_up_patch(void **state)
{
    (void)state;
    life = (struct life){.stage = LIFE_PROVEN};
    sight = (struct life_sight){
        .installed = "v1", .previous = "", .target = "v2", .backup = "", .is_reboot = true};
    return 0;
}

/* Returns the step that a turn gets when it asks for this one. */
static enum coord_step_kind ask_for(enum coord_step_kind asked)
{
    enum life_event event = life_judge_request(&life, &sight, asked);
    enum coord_step_kind step = life_find_row(life.stage, event).step;
    life_take_event(&life, &sight, event);
    return step;
}

static void finish(enum coord_step_kind step)
{
    life_take_event(&life, &sight, life_judge_success(&life, &sight, step));
}

static void install_patch(void)
{
    assert_int_equal(ask_for(STEP_STOP), STEP_STOP);
    assert_int_equal(ask_for(STEP_REINIT), STEP_REINIT);
    sight = (struct life_sight){.installed = "v2",
                                .previous = "v1",
                                .target = "v2",
                                .backup = "b1",
                                .leads_back = true,
                                .is_version_installed = true};
    finish(STEP_REINIT);
    assert_int_equal(ask_for(STEP_START), STEP_START);
}

static void pass_trial(void)
{
    sight.has_passed = true;
    life_take_event(&life, &sight, life_judge_rest(&life, &sight));
    assert_int_equal(life.stage, LIFE_PROVEN);
}

static void a_version_that_was_given_up_is_not_started(void **state)
{
    (void)state;
    install_patch();
    assert_int_equal(ask_for(STEP_RESTORE), STEP_RESTORE);
    assert_int_equal(ask_for(STEP_START), STEP_RESTORE);
    finish(STEP_RESTORE);
    assert_int_equal(life.way_back.stage, WAY_BACK_USED);
    assert_int_equal(ask_for(STEP_START), STEP_START);
}

static void see_content(uint64_t content)
{
    sight.content = content;
    life_take_event(&life, &sight, life_judge_rest(&life, &sight));
    sight.content = 0;
}

static void other_content_ends_the_trial_of_a_version_without_a_name(void **state)
{
    (void)state;
    sight.installed = "";
    sight.runs = sight.runs_commands = true;
    see_content(1);
    ask_for(STEP_STOP);
    finish(ask_for(STEP_REINIT));
    ask_for(STEP_START);
    sight.is_reboot = false;
    see_content(1);
    see_content(2);
    ask_for(STEP_STOP);
    ask_for(STEP_START);
    assert_int_equal(life.stage, LIFE_ON_TRIAL);
    see_content(3);
    assert_true(life_runs_own_version(&life, 0));
    assert_string_equal(life.way_back.previous, "v2");
}

static void a_late_rollback_returns_without_a_trial(void **state)
{
    (void)state;
    install_patch();
    pass_trial();
    assert_string_equal(life.way_back.backup, "b1");
    assert_true(life_note_request(&life, true, true, true));
    sight.target = "v1";
    sight.is_reboot = true;
    assert_int_equal(ask_for(STEP_STOP), STEP_STOP);
    assert_int_equal(ask_for(STEP_REINIT), STEP_REINIT);
    assert_true(life.stage == LIFE_RETURNING && life.way_back.stage == WAY_BACK_RESTORING);
    finish(STEP_REINIT);
    assert_true(life.stage == LIFE_PROVEN && life.way_back.stage == WAY_BACK_USED &&
                !life.wants_return);
}

static void a_further_version_takes_back_a_rollback(void **state)
{
    (void)state;
    install_patch();
    pass_trial();
    assert_true(life_note_request(&life, true, true, false));
    assert_false(life_note_request(&life, false, false, false));
    assert_true(life_note_request(&life, false, true, false));
    assert_int_equal(life.way_back.stage, WAY_BACK_OPEN);
}

static void a_fix_becomes_the_previous_version_before_it_has_passed(void **state)
{
    (void)state;
    install_patch();
    sight.target = "v3";
    sight.is_reboot = true;
    assert_true(life_keeps_backup(&life, &sight));
    sight.has_fixed_node = true;
    assert_false(life_keeps_backup(&life, &sight));
    assert_int_equal(ask_for(STEP_STOP), STEP_STOP);
    assert_int_equal(life.stage, LIFE_REQUESTED);
    assert_string_equal(life.way_back.patch, "v2");
}

static void see_version(const char *name, uint64_t content)
{
    sight = (struct life_sight){.installed = name,
                                .previous = "",
                                .target = "",
                                .backup = "",
                                .content = content,
                                .era = sight.era};
    life_take_event(&life, &sight, life_judge_rest(&life, &sight));
}

static enum life_undo ask_for_rollback(bool has_files)
{
    return life_judge_undo(&life, &sight, &(struct life_wish){.has_files = has_files});
}

static void a_rollback_leads_to_the_version_before_a_persons_own(void **state)
{
    (void)state;
    see_version("v1", 1);
    sight.target = "v2";
    sight.is_reboot = true;
    install_patch();
    pass_trial();
    see_version("v2", 2);
    assert_false(life_runs_own_version(&life, 0));
    see_version("v3", 3);
    assert_true(life_runs_own_version(&life, 0));
    assert_int_equal(ask_for_rollback(false), UNDO_PATCH);
    assert_string_equal(life.way_back.previous, "v2");
    assert_int_equal(life_judge_undo(&life, &sight, &(struct life_wish){.wants_data = true}),
                     UNDO_NOT_WITHOUT_BACKUP);
}

static void a_persons_own_version_ends_a_trial(void **state)
{
    (void)state;
    install_patch();
    sight.is_reboot = false;
    assert_int_equal(ask_for(STEP_STOP), STEP_STOP);
    sight.is_in_maintenance = true;
    assert_int_equal(life_judge_rest(&life, &sight), LIFE_NO_EVENT);
    sight.installed = "v3";
    sight.is_version_installed = false;
    life_take_event(&life, &sight, life_judge_rest(&life, &sight));
    assert_int_equal(life.stage, LIFE_PROVEN);
    see_version("v3", 3);
    assert_true(life_runs_own_version(&life, 0));
    assert_int_equal(ask_for_rollback(false), UNDO_PATCH);
    assert_string_equal(life.way_back.previous, "v2");
}

static void a_rollback_does_not_take_other_files_for_the_previous_version(void **state)
{
    (void)state;
    see_version("v1", 1);
    sight.target = "v2";
    sight.is_reboot = true;
    install_patch();
    pass_trial();
    struct life_wish wish = {.content = 1, .has_backup = true, .can_restore = true};
    assert_int_equal(life_judge_undo(&life, &sight, &wish), UNDO_PATCH);
    wish.content = 9;
    assert_int_equal(life_judge_undo(&life, &sight, &wish), UNDO_NOT_TO_OTHER_FILES);
    wish.wants_data = true;
    assert_int_equal(life_judge_undo(&life, &sight, &wish), UNDO_PATCH);
}

static void files_that_a_person_has_replaced_return_from_the_copy(void **state)
{
    (void)state;
    see_version("v1", 1);
    see_version("v1", 2);
    assert_int_equal(ask_for_rollback(false), UNDO_NOT_IN_PLACE);
    assert_int_equal(ask_for_rollback(true), UNDO_FILES);
    assert_true(life_note_request(&life, true, true, true));
    sight.target = sight.previous = "v1";
    sight.is_reboot = true;
    assert_int_equal(ask_for(STEP_STOP), STEP_STOP);
    assert_int_equal(ask_for(STEP_REINIT), STEP_RESTORE);
    finish(STEP_RESTORE);
    see_version("v1", 1);
    assert_int_equal(ask_for_rollback(false), UNDO_NOT_TWICE);
}

static void an_upgrade_by_hand_is_not_undone(void **state)
{
    (void)state;
    see_version("v1", 1);
    sight.era = 500;
    see_version("v2", 2);
    assert_false(life_runs_own_version(&life, 500));
    assert_int_equal(ask_for_rollback(true), UNDO_NOT_ACROSS_UPGRADE);
}

static void begin_switch(const char *name, uint64_t height, uint64_t fingerprint)
{
    sight.upgrade = (struct life_upgrade){.plan.height = height, .fingerprint = fingerprint};
    snprintf(sight.upgrade.plan.name, sizeof sight.upgrade.plan.name, "%s", name);
    life_take_event(&life, &sight, LIFE_STOP_FOR_UPGRADE);
}

static void name_version(const char *name)
{
    sight.upgrade.named = name;
    life_take_event(&life, &sight, LIFE_VERSION_IS_BROUGHT);
    sight.upgrade.named = NULL;
}

static void nothing_returns_after_a_switch(void **state)
{
    (void)state;
    install_patch();
    begin_switch("v3", 50, 1);
    assert_int_equal(life.way_back.stage, WAY_BACK_CLOSED);
    assert_int_equal(ask_for(STEP_RESTORE), STEP_START);
    assert_int_equal(life_judge_undo(&life, &sight, &(struct life_wish){.wants_data = true}),
                     UNDO_NOT_ACROSS_UPGRADE);
}

static void a_retry_keeps_its_backup_and_a_replacement_makes_none(void **state)
{
    (void)state;
    begin_switch("v2", 50, 1);
    assert_false(life_keeps_copies(&life));
    life_take_event(&life, &sight, LIFE_SWITCH);
    begin_switch("v2", 50, 1);
    assert_true(life_keeps_copies(&life) && !life_awaits_upgrade(&life));
    finish(STEP_REINIT);
    assert_true(!life_owes_install(&life) && !life.has_started);
    begin_switch("v2", 50, 2);
    assert_true(life_owes_install(&life) && life_awaits_upgrade(&life));
    begin_switch("v2", 90, 2);
    assert_true(life.owed == STEP_STOP && !life_awaits_upgrade(&life));
}

static void the_operators_latest_choice_counts(void **state)
{
    (void)state;
    sight.upgrade = (struct life_upgrade){.plan = {"v2", 50}};
    name_version("v2.1");
    begin_switch("v2", 50, 1);
    life_take_event(&life, &sight, LIFE_SWITCH);
    begin_switch("v2", 50, 0); /* the Engine does not answer */
    begin_switch("v2", 50, 1);
    assert_string_equal(life.version, "v2.1");
    begin_switch("v2", 50, 2);
    assert_string_equal(life.version, "");
}

static void a_version_that_is_named_during_the_installation_follows_it(void **state)
{
    (void)state;
    begin_switch("v2", 50, 1);
    life_take_event(&life, &sight, LIFE_SWITCH);
    name_version("v2.1");
    finish(STEP_REINIT);
    assert_true(life_owes_install(&life));
}

/* --- the page --- */

static const char *const stage_names[] = {"proven",   "final",     "requested",
                                          "on trial", "returning", "stays"};
static const char *const step_names[] = {[STEP_NONE] = "none",
                                         [STEP_STOP] = "stop",
                                         [STEP_REINIT] = "install",
                                         [STEP_START] = "start",
                                         [STEP_RESTORE] = "restore and start"};
static const char *const event_names[LIFE_EVENT_COUNT] = {
    [LIFE_STOP_FOR_WORK] = "a maintenance begins",
    [LIFE_STOP_FOR_CHANGE] = "a restart or a patch begins",
    [LIFE_STOP_FOR_SUCCESSOR] =
        "a further patch begins, and a rollback beyond the present version would not help",
    [LIFE_STOP_FOR_REPLACEMENT] = "any other further patch begins",
    [LIFE_STOP_FOR_SNAPSHOT] = "the load of a snapshot begins",
    [LIFE_INSTALL] = "the turn installs its version",
    [LIFE_INSTALL_ON_OLDER_DATA] = "the turn installs a version in place of one that is given up",
    [LIFE_TAKE_WAY_BACK] = "`rollback --restore` undoes a patch that has passed",
    [LIFE_TAKE_UNNAMED_WAY_BACK] =
        "`rollback --restore` does that, and only your commands know the previous version",
    [LIFE_GIVE_UP] = "the version fails, you undo it, or a restart comes during its rollback",
    [LIFE_GIVE_UP_TOO_LATE] = "the version is given up, but a rollback could cross an upgrade",
    [LIFE_REPLACED_BY_HAND] = "you have installed a further version by hand",
    [LIFE_START] = "the turn starts the node",
    [LIFE_IS_INSTALLED] = "a new version has been installed",
    [LIFE_PREVIOUS_IS_BACK] = "the previous version is back",
    [LIFE_TURN_ENDS] = "the turn ends before an installation",
    [LIFE_PASSES] = "the version passes its trial",
    [LIFE_RESTORED_BY_HAND] = "you have restored the previous version in a maintenance",
    [LIFE_ROLLBACK_IS_DROPPED] = "the turn has dropped its rollback, and the node runs",
    [LIFE_IS_SEEN] = "the node is first seen to run its version",
    [LIFE_INSTALLED_BY_HAND] = "the node has been started with a different one, "
                               "or you have replaced a version on trial in a maintenance",
    [LIFE_UPGRADE_IS_NEEDED] =
        "the node needs an upgrade that its `upgrade-info.json` does not name",
    [LIFE_VERSION_IS_BROUGHT] = "you name or replace the upgrade's version, "
                                "or an earlier one that you have forced halts for it",
    [LIFE_STOP_FOR_UPGRADE] = "an upgrade's height has come",
    [LIFE_SWITCH] = "the upgrade installs its version",
    [LIFE_UPGRADE_IS_INSTALLED] = "that version has been installed",
    [LIFE_UPGRADE_IS_FOUND] = "that version is found to be installed",
    [LIFE_HAS_STARTED] = "that version has been started",
    [LIFE_UPGRADE_IS_OVER] = "that version signs, or the node has passed the height",
    [LIFE_SWITCH_IS_DROPPED] = "the node no longer needs the upgrade",
    [LIFE_LAUNCH] = "the version for a halt is installed, by the ladder or late",
    [LIFE_OVERTAKEN] = "the node has been started in place of a rollback"};

static void print_row(FILE *out, const struct life_row *row)
{
    const char *separator = "";
    bool is_any = row->stages == (1U << LIFE_STAGE_COUNT) - 1;
    fprintf(out, "| %s", is_any ? "any" : "");
    for (enum life_stage stage = LIFE_PROVEN; !is_any && stage < LIFE_STAGE_COUNT; stage++) {
        if (row->stages & 1U << stage) {
            fprintf(out, "%s%s", separator, stage_names[stage]);
            separator = ", ";
        }
    }
    assert_non_null(event_names[row->event]);
    fprintf(out, " | %s | %s | %s |\n", event_names[row->event], stage_names[row->next],
            step_names[row->step]);
}

static void the_page_has_the_table(void **state)
{
    (void)state;
    static char page[PAGE_MAX], table[LIFE_EVENT_COUNT * ROW_MAX];
    FILE *in = fopen(HOST_PAGE, "r"), *out = fmemopen(table, sizeof table, "w");
    assert_true(in && out && fread(page, 1, sizeof page - 1, in) > 0);
    fputs("| stage | event | next stage | step |\n|---|---|---|---|\n", out);
    for (const struct life_row *row = life_table; row->event != LIFE_NO_EVENT; row++)
        print_row(out, row);
    fputs("\n", out);
    assert_true(fclose(in) == 0 && fclose(out) == 0);
    if (!strstr(page, table)) {
        fputs(table, stderr);
        fail_msg("coord/HOST.md lacks the table above");
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup(name, set_up_patch)
    const struct CMUnitTest tests[] = {
        TEST(a_version_that_was_given_up_is_not_started),
        TEST(other_content_ends_the_trial_of_a_version_without_a_name),
        TEST(a_late_rollback_returns_without_a_trial),
        TEST(a_further_version_takes_back_a_rollback),
        TEST(a_fix_becomes_the_previous_version_before_it_has_passed),
        TEST(a_rollback_leads_to_the_version_before_a_persons_own),
        TEST(a_persons_own_version_ends_a_trial),
        TEST(a_rollback_does_not_take_other_files_for_the_previous_version),
        TEST(files_that_a_person_has_replaced_return_from_the_copy),
        TEST(an_upgrade_by_hand_is_not_undone),
        TEST(nothing_returns_after_a_switch),
        TEST(a_retry_keeps_its_backup_and_a_replacement_makes_none),
        TEST(the_operators_latest_choice_counts),
        TEST(a_version_that_is_named_during_the_installation_follows_it),
        TEST(the_page_has_the_table),
    };
#undef TEST
    return cmocka_run_group_tests_name("life", tests, NULL, NULL);
}
