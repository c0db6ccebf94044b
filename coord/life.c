/* Decides each step in the life of a version (life.h). */
#include "coord/life.h"

#include <assert.h>
#include <stdio.h>
#include <string.h>

#define PROVEN (1u << LIFE_PROVEN)
#define FINAL (1u << LIFE_FINAL)
#define REQUESTED (1u << LIFE_REQUESTED)
#define ON_TRIAL (1u << LIFE_ON_TRIAL)
#define RETURNING (1u << LIFE_RETURNING)
#define CHANGING (REQUESTED | ON_TRIAL | RETURNING)
#define ANY (PROVEN | FINAL | CHANGING)
#define STAYS LIFE_STAGE_COUNT

/* --- questions about the versions --- */

bool life_has_other_version(const struct life *life, const struct life_sight *sight)
{
    if (life->subject == LIFE_OF_DATA)
        return true;
    if (life->has_switched)
        return false;
    if (sight->leads_back)
        return true;
    if (sight->runs_commands)
        return *life->version || sight->has_restore_command;
    return !*sight->installed && *life->version;
}

bool life_is_patch_on_trial(const struct life *life, const struct life_sight *sight)
{
    return life->stage == LIFE_ON_TRIAL && life_has_other_version(life, sight) &&
           (*life->version || sight->leads_back);
}

bool life_is_way_back_queued(const struct life *life, const char *target, bool is_reboot)
{
    const struct way_back *way = &life->way_back;
    return way->stage == WAY_BACK_TAKEN && is_reboot && (*way->previous || life->wants_return) &&
           strcmp(target, way->previous) == 0;
}

static bool is_way_back_on_trial(const struct life *life)
{
    return life->way_back.stage == WAY_BACK_TAKEN && life->stage == LIFE_ON_TRIAL &&
           *life->version && strcmp(life->version, life->way_back.previous) == 0;
}

bool life_runs_own_version(const struct life *life, uint64_t era)
{
    const struct way_back *way = &life->way_back;
    return way->is_by_hand && way->stage == WAY_BACK_OPEN && way->era == era &&
           life->seen.content != 0;
}

bool life_returns_in_place(const struct life *life)
{
    return *life->way_back.previous && strcmp(life->way_back.previous, life->way_back.patch) == 0;
}

const char *life_get_older_backup(const struct life *life)
{
    const struct way_back *way = &life->way_back;
    return way->stage == WAY_BACK_TAKEN || way->stage == WAY_BACK_RESTORING ? way->backup : "";
}

bool life_is_about(const struct life *life, const struct height_plan *plan)
{
    return plan->height > 0 && life->upgrade.height == plan->height &&
           strcmp(life->upgrade.name, plan->name) == 0;
}

static bool is_target_previous(const struct life_sight *sight)
{
    return *sight->target && strcmp(sight->target, sight->previous) == 0;
}

/* Returns whether a version is on trial, and the target is neither that nor the previous one. */
static bool is_third_version(const struct life *life, const struct life_sight *sight)
{
    return life->stage == LIFE_ON_TRIAL && *sight->target && !life->wants_return &&
           !is_target_previous(sight) && strcmp(sight->target, life->version) != 0;
}

/* Returns whether the version that runs becomes the previous one, although its trial has not ended.
 * A rollback beyond it would not help if it was only restarted, has fixed a stuck node, or works
 * and is what the chain's plan asks for. Nor would it on a snapshot's data. */
static bool is_superseded(const struct life *life, const struct life_sight *sight)
{
    return is_third_version(life, sight) &&
           (!life_has_other_version(life, sight) || sight->has_fixed_node ||
            life->subject == LIFE_OF_DATA || (sight->is_planned && sight->works));
}

/* Returns whether the turn replaces a version on trial that does not sign, and only the operator's
 * commands know the names of versions. The target can then be the previous version, which must get
 * its own data. In a halted chain no one signs, and an older WAL would do harm. */
static bool replaces_silent_version(const struct life *life, const struct life_sight *sight)
{
    return is_third_version(life, sight) && !*sight->previous && !sight->works && *sight->backup &&
           !sight->has_reached_upgrade && !sight->has_chain_halted;
}

bool life_keeps_backup(const struct life *life, const struct life_sight *sight)
{
    return life->stage == LIFE_ON_TRIAL && *sight->backup && !is_superseded(life, sight);
}

bool life_restores_before(const struct life *life, const struct life_sight *sight)
{
    return life->stage == LIFE_RETURNING ||
           (life_keeps_backup(life, sight) && replaces_silent_version(life, sight));
}

/* --- from what is asked for or seen to an event --- */

static enum life_event judge_stop(const struct life *life, const struct life_sight *sight)
{
    if (!sight->is_reboot)
        return LIFE_STOP_FOR_WORK;
    bool is_loading = life->stage == LIFE_REQUESTED ||
                      (life->stage == LIFE_ON_TRIAL && life->subject == LIFE_OF_DATA);
    if (sight->loads_snapshot && !is_loading && !life_owes_install(life))
        return LIFE_STOP_FOR_SNAPSHOT;
    if (is_superseded(life, sight) ||
        (life->stage == LIFE_FINAL && !life_owes_install(life) && *sight->target))
        return LIFE_STOP_FOR_SUCCESSOR;
    return is_third_version(life, sight) ? LIFE_STOP_FOR_REPLACEMENT : LIFE_STOP_FOR_CHANGE;
}

static enum life_event judge_install(const struct life *life, const struct life_sight *sight)
{
    if (life->wants_return && life_is_way_back_queued(life, sight->target, sight->is_reboot))
        return *sight->target && !life_returns_in_place(life) ? LIFE_TAKE_WAY_BACK
                                                              : LIFE_TAKE_UNNAMED_WAY_BACK;
    bool is_undone = life->stage == LIFE_ON_TRIAL && life->wants_return &&
                     (!*sight->target || is_target_previous(sight));
    if (life->stage == LIFE_RETURNING || is_undone || replaces_silent_version(life, sight))
        return *sight->target ? LIFE_INSTALL_ON_OLDER_DATA : LIFE_GIVE_UP;
    return LIFE_INSTALL;
}

/* Returns whether a person has installed a version that is none of those of the change. */
static bool was_replaced_by_hand(const struct life *life, const struct life_sight *sight)
{
    if (!life->has_started || !*sight->installed)
        return false;
    size_t length = strlen(sight->target);
    bool is_requested =
        strncmp(sight->installed, sight->target, length) == 0 &&
        (sight->installed[length] == '\0' || sight->installed[length] == '@'); /* an image's id */
    return !is_requested && !sight->is_version_installed && !sight->is_previous_installed;
}

/* Decides whether the rollback that a turn asks for is carried out.
 *
 * Beyond an upgrade's height, the previous version cannot follow the chain, and its data would
 * replace those that the new one has migrated. So after a switch there is no rollback (L2).
 *
 * A turn's version can also have taken the node over that height without a switch. The agent
 * cannot rule that out once the upgrade was due and the version has run, so it begins no
 * rollback of its own then. A version that has never started has crossed nothing, and is undone
 * if the agent can name the previous one. A rollback that has begun is finished, since half of
 * one leaves a mixture. One that the operator has asked for has passed life_judge_undo().
 *
 * A snapshot leaves the version as it is, so the data that it has replaced can always return. */
static enum life_event judge_rollback(const struct life *life, const struct life_sight *sight)
{
    if (life->subject == LIFE_OF_DATA)
        return LIFE_GIVE_UP;
    bool is_automatic =
        life->stage == LIFE_ON_TRIAL && sight->has_turn_failed && !life->wants_return;
    bool might_cross = is_automatic && (life->has_started || !*sight->previous) &&
                       (sight->was_upgrade_due || sight->has_reached_upgrade);
    bool is_final = life->has_switched || life->stage == LIFE_FINAL;
    return is_final || might_cross ? LIFE_GIVE_UP_TOO_LATE : LIFE_GIVE_UP;
}

enum life_event life_judge_request(const struct life *life, const struct life_sight *sight,
                                   enum coord_step_kind asked)
{
    assert(asked != STEP_NONE);
    if (asked == STEP_STOP)
        return judge_stop(life, sight);
    if (asked == STEP_REINIT)
        return judge_install(life, sight);
    if (life->stage == LIFE_RETURNING && was_replaced_by_hand(life, sight))
        return LIFE_REPLACED_BY_HAND;
    return asked == STEP_RESTORE ? judge_rollback(life, sight) : LIFE_START;
}

enum life_event life_judge_success(const struct life *life, const struct life_sight *sight,
                                   enum coord_step_kind step)
{
    if (life->stage == LIFE_RETURNING &&
        (step == STEP_RESTORE || (step == STEP_REINIT && is_target_previous(sight))))
        return LIFE_PREVIOUS_IS_BACK;
    if (life->stage == LIFE_FINAL && step == STEP_START)
        return LIFE_HAS_STARTED;
    if (life->stage == LIFE_FINAL && step == STEP_REINIT && life->owed == STEP_REINIT)
        return LIFE_UPGRADE_IS_INSTALLED;
    return step == STEP_REINIT && life_keeps_previous(life) ? LIFE_IS_INSTALLED : LIFE_NO_EVENT;
}

/* Returns whether a person has replaced the version on trial in a maintenance, by its name.
 * At an upgrade's height that ends no trial, since the trial bars a rollback. */
static bool is_trial_taken_over(const struct life *life, const struct life_sight *sight)
{
    bool has_changed =
        *life->version && *life->seen.name && strcmp(life->seen.name, sight->installed) != 0;
    if (life->stage != LIFE_ON_TRIAL || sight->has_reached_upgrade)
        return false;
    return sight->is_in_maintenance && has_changed && was_replaced_by_hand(life, sight);
}

/* Returns whether a version is on trial whose content shows a change by hand. A return to the
 * previous one by its name is no such change. */
static bool is_trial_known_by_content(const struct life *life, const struct life_sight *sight)
{
    bool is_previous =
        *sight->installed && sight->is_previous_installed && !sight->is_version_installed;
    return life->stage == LIFE_ON_TRIAL && *life->version && !is_previous;
}

/* The previous version can still run right after an installation. A turn or a rollback that is in
 * progress keeps its trial. */
static enum life_event judge_content_on_trial(const struct life *life,
                                              const struct life_sight *sight)
{
    if (!is_trial_known_by_content(life, sight) || !life->has_started || sight->content == 0 ||
        sight->content == life->seen.content || sight->has_reached_upgrade ||
        (!sight->runs && !*sight->installed))
        return LIFE_NO_EVENT;
    if (life->seen.content == 0)
        return sight->content == life->replaced_content ? LIFE_NO_EVENT : LIFE_IS_SEEN;
    return sight->is_reboot || life->wants_return ? LIFE_NO_EVENT : LIFE_INSTALLED_BY_HAND;
}

enum life_event life_judge_rest(const struct life *life, const struct life_sight *sight)
{
    if (life->stage == LIFE_PROVEN && sight->content != 0 && sight->content != life->seen.content &&
        !sight->has_reached_upgrade)
        return life->seen.content == 0 ? LIFE_IS_SEEN : LIFE_INSTALLED_BY_HAND;
    if (is_trial_taken_over(life, sight))
        return LIFE_INSTALLED_BY_HAND;
    enum life_event by_content = judge_content_on_trial(life, sight);
    if (by_content != LIFE_NO_EVENT)
        return by_content;
    if (life->stage == LIFE_REQUESTED && (!sight->is_turn_offline || sight->is_in_maintenance))
        return LIFE_TURN_ENDS;
    if (life->stage == LIFE_ON_TRIAL && sight->has_passed && !life->wants_return)
        return LIFE_PASSES;
    if (life->stage != LIFE_RETURNING)
        return LIFE_NO_EVENT;
    if (sight->is_in_maintenance && life->subject == LIFE_OF_DATA)
        return LIFE_NO_EVENT; /* no name shows that they are back */
    if (sight->is_in_maintenance)
        return *sight->previous && !sight->leads_back ? LIFE_RESTORED_BY_HAND : LIFE_NO_EVENT;
    return sight->runs ? LIFE_ROLLBACK_IS_DROPPED : LIFE_NO_EVENT;
}

static enum life_undo judge_way_back(const struct life *life, const struct life_sight *sight,
                                     const struct life_wish *wish)
{
    assert(life->stage != LIFE_RETURNING && !wish->is_at_upgrade);
    const struct way_back *way = &life->way_back;
    if (way->stage == WAY_BACK_CLOSED || way->era != sight->era || life->has_switched ||
        wish->is_obsolete)
        return UNDO_NOT_ACROSS_UPGRADE;
    if (way->stage == WAY_BACK_USED)
        return UNDO_NOT_TWICE;
    if (way->stage == WAY_BACK_NONE ||
        (*sight->installed && strcmp(sight->installed, way->patch) != 0))
        return UNDO_NOT_WITHOUT_PATCH;
    if (life_returns_in_place(life))
        return way->is_by_hand && wish->has_files && !wish->wants_data ? UNDO_FILES
                                                                       : UNDO_NOT_IN_PLACE;
    if (!wish->wants_data && way->content != 0 && wish->content != 0 &&
        wish->content != way->content)
        return UNDO_NOT_TO_OTHER_FILES;
    if (!*way->previous && !(wish->wants_data && wish->can_restore))
        return UNDO_NOT_WITHOUT_NAME;
    return wish->wants_data && !wish->has_backup ? UNDO_NOT_WITHOUT_BACKUP : UNDO_PATCH;
}

enum life_undo life_judge_undo(const struct life *life, const struct life_sight *sight,
                               const struct life_wish *wish)
{
    bool is_of_data = life->subject == LIFE_OF_DATA;
    if (wish->is_at_upgrade || (life->stage == LIFE_ON_TRIAL && !is_of_data &&
                                life_has_other_version(life, sight) && sight->has_reached_upgrade))
        return UNDO_NOT_ACROSS_UPGRADE;
    if (life->stage == LIFE_RETURNING || (life->wants_return && wish->is_in_turn))
        return UNDO_IS_UNDER_WAY;
    if (is_way_back_on_trial(life))
        return UNDO_NOT_TWICE;
    if (life_is_patch_on_trial(life, sight) || is_of_data)
        return UNDO_TRIAL;
    return wish->is_other_queued ? UNDO_NOT_BEFORE_REQUEST : judge_way_back(life, sight, wish);
}

/* --- the way back --- */

/* Returns the way back from the version on trial. Where the driver cannot name the previous one, it
 * is what the earlier way back has left running. */
static struct way_back describe_way_back(const struct life *life, const struct life_sight *sight,
                                         enum way_back_stage stage)
{
    const struct way_back *earlier = &life->way_back;
    struct way_back way = {.stage = stage, .content = life->replaced_content, .era = sight->era};
    const char *previous = sight->previous;
    if (!*previous && earlier->era == way.era)
        previous = earlier->stage == WAY_BACK_USED ? earlier->previous : earlier->patch;
    snprintf(way.patch, sizeof way.patch, "%s",
             *sight->installed ? sight->installed : life->version);
    snprintf(way.previous, sizeof way.previous, "%s", previous);
    snprintf(way.backup, sizeof way.backup, "%s", sight->backup);
    return way;
}

/* Notes what the version on trial has replaced, as it stays. */
static void keep_patch(struct life *life, const struct life_sight *sight)
{
    assert(life->stage == LIFE_ON_TRIAL || life->stage == LIFE_FINAL);
    bool is_upgrade = sight->has_reached_upgrade || sight->is_planned;
    const struct way_back way =
        describe_way_back(life, sight, is_upgrade ? WAY_BACK_CLOSED : WAY_BACK_OPEN);
    bool is_repeated = !*sight->previous && strcmp(way.patch, way.previous) == 0;
    if (is_way_back_on_trial(life))
        life->way_back.stage = WAY_BACK_USED;
    else if (life_is_patch_on_trial(life, sight) && !is_repeated)
        life->way_back = way;
}

static void note_seen(struct life *life, const struct life_sight *sight)
{
    life->seen = (struct life_seen){.content = sight->content, .era = sight->era};
    snprintf(life->seen.name, sizeof life->seen.name, "%s", sight->installed);
}

/* Makes the version that was seen last the previous one. No backup was made of its data. */
static void keep_own_version(struct life *life, const struct life_sight *sight)
{
    assert(life->stage == LIFE_PROVEN || life->stage == LIFE_ON_TRIAL);
    if (is_trial_known_by_content(life, sight) && !*sight->installed)
        snprintf(life->seen.name, sizeof life->seen.name, "%s", life->version);
    const struct life_sight before = {.installed = sight->installed,
                                      .previous = life->seen.name,
                                      .backup = "",
                                      .era = life->seen.era};
    life->version[0] = '\0';
    life->replaced_content = life->seen.content;
    life->way_back = describe_way_back(life, &before, WAY_BACK_OPEN);
    life->way_back.is_by_hand = true;
    life->has_switched &= !*sight->installed;
    note_seen(life, sight);
}

/* Notes that the patch on trial is undone. A rollback gives up what is installed, unless that is
 * the previous version already. */
static void give_up_trial(struct life *life, const struct life_sight *sight)
{
    assert(life->stage == LIFE_ON_TRIAL);
    if (life_is_patch_on_trial(life, sight) && !is_way_back_on_trial(life) &&
        life->way_back.stage != WAY_BACK_RESTORING)
        life->way_back = describe_way_back(life, sight, WAY_BACK_USED);
    if (!sight->is_previous_installed)
        snprintf(life->version, sizeof life->version, "%s", sight->installed);
}

/* Gives up the patch that the way back leads away from. */
static void take_way_back(struct life *life, const struct life_sight *sight)
{
    snprintf(life->version, sizeof life->version, "%s",
             sight->is_previous_installed ? life->way_back.patch : sight->installed);
    life->way_back.stage = WAY_BACK_RESTORING;
    life->wants_return = false;
}

static void end_way_back(struct life *life, const struct life_sight *sight)
{
    assert(life->stage == LIFE_RETURNING);
    (void)sight;
    if (life->way_back.stage == WAY_BACK_RESTORING)
        life->way_back.stage = WAY_BACK_USED;
}

/* Bars every rollback, since the restore command would bring back what ran before the upgrade. */
static void close_way_back(struct life *life, const struct life_sight *sight)
{
    (void)sight;
    life->has_switched = true;
    life->wants_return = false;
    life->way_back = (struct way_back){.stage = WAY_BACK_CLOSED};
}

bool life_note_request(struct life *life, bool takes_way_back, bool has_target, bool wants_return)
{
    enum way_back_stage way = life->way_back.stage;
    if (takes_way_back)
        way = WAY_BACK_TAKEN;
    else if (way == WAY_BACK_TAKEN && has_target && !wants_return)
        way = WAY_BACK_OPEN;
    bool has_changed = life->way_back.stage != way || life->wants_return != wants_return;
    life->way_back.stage = way;
    life->wants_return = wants_return;
    return has_changed;
}

/* --- the version on trial --- */

/* A plain restart of a version on trial leaves its name. */
static void name_version(struct life *life, const struct life_sight *sight)
{
    assert(life->stage != LIFE_FINAL);
    if (*sight->target || sight->loads_snapshot)
        life->subject = *sight->target ? LIFE_OF_VERSION : LIFE_OF_DATA;
    if (*sight->target || life->stage != LIFE_ON_TRIAL)
        snprintf(life->version, sizeof life->version, "%s", sight->target);
    if (!life_keeps_previous(life))
        life->replaced_content = life->seen.content;
    if (*life->version)
        life->seen = (struct life_seen){.content = 0};
}

/* The operator's commands lead back to the version of a switch only once they have installed a
 * different one. */
static void note_installed(struct life *life, const struct life_sight *sight)
{
    assert(life->stage == LIFE_ON_TRIAL);
    if (*life->version && !sight->is_version_of_switch)
        life->has_switched = false;
}

static void note_start(struct life *life, const struct life_sight *sight)
{
    life->has_started = true;
    if (life->stage == LIFE_ON_TRIAL && *life->version && *sight->installed &&
        life->seen.content == 0)
        note_seen(life, sight);
}

/* --- an upgrade at a height --- */

static void note_upgrade(struct life *life, const struct life_sight *sight)
{
    life->upgrade = sight->upgrade.plan;
    life->is_upgraded = false;
    life->fingerprint = 0;
}

/* Notes that the upgrade's version is to be installed, or installed again. If that has changed, the
 * operator has brought it after the one that he has named, which is forgotten. */
static void begin_switch(struct life *life, const struct life_sight *sight)
{
    uint64_t fingerprint = sight->upgrade.fingerprint;
    bool is_first = life->stage != LIFE_FINAL || !life_is_about(life, &sight->upgrade.plan);
    bool was_tried = life->is_upgraded || life->owed == STEP_REINIT;
    if (is_first)
        note_upgrade(life, sight);
    if (is_first || (was_tried && fingerprint > 0 && fingerprint != life->fingerprint))
        life->version[0] = '\0';
    if (is_first || life->owed != STEP_REINIT)
        life->owed = STEP_STOP;
    if (fingerprint > 0)
        life->fingerprint = fingerprint;
    if (sight->upgrade.named)
        snprintf(life->version, sizeof life->version, "%s", sight->upgrade.named);
    close_way_back(life, sight);
}

static void begin_upgrade_install(struct life *life, const struct life_sight *sight)
{
    life->owed = STEP_REINIT;
    life->past_ns = sight->upgrade.asked_ns;
    close_way_back(life, sight);
}

/* The operator can have named a further version in the meantime. */
static void finish_upgrade_install(struct life *life, const struct life_sight *sight)
{
    life->is_upgraded = true;
    life->has_started = false;
    life->owed =
        *life->version && strcmp(life->version, sight->target) != 0 ? STEP_STOP : STEP_NONE;
}

/* Notes an upgrade that needs no further step: its version is there, or the node has passed it. */
static void adopt_upgrade(struct life *life, const struct life_sight *sight)
{
    if (life->stage == LIFE_PROVEN)
        life->version[0] = '\0';
    life->upgrade = sight->upgrade.plan;
    life->fingerprint = sight->upgrade.fingerprint;
    life->past_ns = sight->upgrade.asked_ns;
    life->is_upgraded = life->has_started = true;
    life->owed = STEP_NONE;
}

static void drop_switch(struct life *life, const struct life_sight *sight)
{
    (void)sight;
    life->upgrade.height = 0;
}

/* --- the table --- */

const struct life_row life_table[] = {
    {ANY, LIFE_STOP_FOR_WORK, STAYS, STEP_STOP, NULL,
     "a maintenance changes no version, so whatever was in progress continues after it"},
    {PROVEN, LIFE_STOP_FOR_CHANGE, LIFE_REQUESTED, STEP_STOP, NULL,
     "from this stop on, missed blocks count against the change"},
    {FINAL | CHANGING, LIFE_STOP_FOR_CHANGE, STAYS, STEP_STOP, NULL,
     "the change in progress keeps its previous version and its budget"},
    {FINAL | ON_TRIAL, LIFE_STOP_FOR_SUCCESSOR, LIFE_REQUESTED, STEP_STOP, keep_patch,
     "the version that runs is the best one to return to, so a new change begins from it"},
    {ON_TRIAL, LIFE_STOP_FOR_REPLACEMENT, STAYS, STEP_STOP, NULL,
     "an unproven version is nothing to return to, so its predecessor is kept"},
    {PROVEN | FINAL | ON_TRIAL, LIFE_STOP_FOR_SNAPSHOT, LIFE_REQUESTED, STEP_STOP, NULL,
     "the version stays, so a change of the data begins from it with a budget of its own"},
    {RETURNING, LIFE_STOP_FOR_SNAPSHOT, LIFE_REQUESTED, STEP_STOP, end_way_back,
     "all is back, and the node still does not start"},
    {PROVEN | REQUESTED | ON_TRIAL, LIFE_INSTALL, LIFE_ON_TRIAL, STEP_REINIT, name_version,
     "the trial begins before the installation, since half of one has to be undone too"},
    {FINAL, LIFE_INSTALL, STAYS, STEP_REINIT, NULL,
     "a restart must not open a way back from an upgrade's version"},
    {ON_TRIAL, LIFE_INSTALL_ON_OLDER_DATA, LIFE_RETURNING, STEP_REINIT, give_up_trial,
     "the next version must not get data that the failed one has written"},
    {RETURNING, LIFE_INSTALL_ON_OLDER_DATA, STAYS, STEP_REINIT, NULL,
     "the older data are still owed, whichever version follows"},
    {ANY, LIFE_TAKE_WAY_BACK, LIFE_RETURNING, STEP_REINIT, take_way_back,
     "the operator wants the previous version together with its data"},
    {ANY, LIFE_TAKE_UNNAMED_WAY_BACK, LIFE_RETURNING, STEP_RESTORE, take_way_back,
     "no name leads to the previous version, so only a restore brings it back"},
    {ON_TRIAL, LIFE_GIVE_UP, LIFE_RETURNING, STEP_RESTORE, give_up_trial,
     "the decision is stored first, so that the version does not start again after a kill"},
    {PROVEN | REQUESTED | RETURNING, LIFE_GIVE_UP, LIFE_RETURNING, STEP_RESTORE, NULL,
     "a restore can be repeated, and no version is on trial that it would give up"},
    {ANY, LIFE_GIVE_UP_TOO_LATE, STAYS, STEP_START, NULL,
     "the previous version cannot follow the chain beyond an upgrade"},
    {RETURNING, LIFE_REPLACED_BY_HAND, LIFE_PROVEN, STEP_START, close_way_back,
     "a person's version stays, and might be of an era that the agent has not seen"},
    {PROVEN | FINAL | REQUESTED, LIFE_START, STAYS, STEP_START, NULL,
     "no version is on trial or given up, so the node starts as it is"},
    {ON_TRIAL, LIFE_START, STAYS, STEP_START, note_start,
     "from now on, the version can have changed the data"},
    {RETURNING, LIFE_START, STAYS, STEP_RESTORE, NULL,
     "a version that is given up never starts again (L1)"},
    {ON_TRIAL, LIFE_IS_INSTALLED, STAYS, STEP_NONE, note_installed,
     "being installed proves nothing yet"},
    {RETURNING, LIFE_IS_INSTALLED, LIFE_ON_TRIAL, STEP_NONE, name_version,
     "the older data are back, and the further version has to prove itself on them"},
    {RETURNING, LIFE_PREVIOUS_IS_BACK, LIFE_PROVEN, STEP_NONE, end_way_back,
     "the previous version has worked before, and needs no trial"},
    {REQUESTED, LIFE_TURN_ENDS, LIFE_PROVEN, STEP_NONE, NULL,
     "nothing was installed, so there is nothing to judge or undo"},
    {ON_TRIAL, LIFE_PASSES, LIFE_PROVEN, STEP_NONE, keep_patch,
     "the version has shown that it works, and only the operator can undo it now"},
    {RETURNING, LIFE_RESTORED_BY_HAND, LIFE_PROVEN, STEP_NONE, NULL,
     "a restore would replace the data that the operator has chosen"},
    {RETURNING, LIFE_ROLLBACK_IS_DROPPED, LIFE_ON_TRIAL, STEP_NONE, NULL,
     "the version that runs is still unproven, and is judged again"},
    {PROVEN | ON_TRIAL, LIFE_IS_SEEN, STAYS, STEP_NONE, note_seen,
     "a later change by hand shows only against what ran before"},
    {PROVEN | ON_TRIAL, LIFE_INSTALLED_BY_HAND, LIFE_PROVEN, STEP_NONE, keep_own_version,
     "the agent undoes only what it has installed itself"},
    {CHANGING, LIFE_OVERTAKEN, LIFE_PROVEN, STEP_NONE, NULL,
     "no rollback is possible any more, so a trial would decide nothing"},
    {PROVEN | CHANGING, LIFE_UPGRADE_IS_NEEDED, STAYS, STEP_NONE, note_upgrade,
     "the need must outlast the agent, and nothing has been stopped for it yet"},
    {FINAL, LIFE_UPGRADE_IS_NEEDED, LIFE_PROVEN, STEP_NONE, note_upgrade,
     "a version that has come to the next upgrade has done its work"},
    {ANY, LIFE_VERSION_IS_BROUGHT, LIFE_FINAL, STEP_NONE, begin_switch,
     "the upgrade owes the node an installation, even after a kill (L3)"},
    {ANY, LIFE_STOP_FOR_UPGRADE, LIFE_FINAL, STEP_STOP, begin_switch,
     "the chain needs the new version, whatever change was in progress (L2)"},
    {ANY, LIFE_SWITCH, LIFE_FINAL, STEP_REINIT, begin_upgrade_install,
     "it is stored first, so that a repeated switch keeps its first backup (L4)"},
    {ANY, LIFE_UPGRADE_IS_INSTALLED, LIFE_FINAL, STEP_NONE, finish_upgrade_install,
     "the version is still owed a start, and has not worked yet"},
    {PROVEN | FINAL, LIFE_UPGRADE_IS_FOUND, LIFE_FINAL, STEP_NONE, adopt_upgrade,
     "it needs no installation, but has not been seen to work"},
    {CHANGING, LIFE_UPGRADE_IS_FOUND, STAYS, STEP_NONE, adopt_upgrade,
     "the turn's change has installed it or has met it, and ends by its own rules"},
    {FINAL, LIFE_HAS_STARTED, STAYS, STEP_NONE, note_start, "the switch owes no further start"},
    {PROVEN | FINAL, LIFE_UPGRADE_IS_OVER, LIFE_PROVEN, STEP_NONE, adopt_upgrade,
     "the node has got beyond the upgrade"},
    {CHANGING, LIFE_UPGRADE_IS_OVER, STAYS, STEP_NONE, adopt_upgrade,
     "the upgrade needs nothing more, but the turn's change is not decided yet"},
    {ANY, LIFE_SWITCH_IS_DROPPED, LIFE_PROVEN, STEP_NONE, drop_switch,
     "the chain continues without the upgrade, so no installation is owed"},
    {ANY, LIFE_LAUNCH, LIFE_PROVEN, STEP_REINIT, close_way_back,
     "the whole network judges this version, and no host returns from it alone"},
    {ANY, LIFE_NO_EVENT, STAYS, STEP_NONE, NULL, "nothing has happened"},
};

struct life_row life_find_row(enum life_stage stage, enum life_event event)
{
    const struct life_row *row = life_table;
    for (; row->event != event || !(row->stages & 1u << stage); row++)
        assert(row->event != LIFE_NO_EVENT);
    struct life_row found = *row;
    if (found.next == STAYS)
        found.next = stage;
    return found;
}

bool life_begins_change(const struct life *life, enum life_event event)
{
    bool asks_for_change =
        event == LIFE_STOP_FOR_CHANGE || event == LIFE_INSTALL || life_takes_way_back(event);
    return event == LIFE_STOP_FOR_SUCCESSOR || event == LIFE_STOP_FOR_SNAPSHOT ||
           (life->stage == LIFE_PROVEN && asks_for_change);
}

/* Returns whether the agent itself changes the version, or has found an upgrade's. A plain restart
 * does not. */
static bool replaces_version(const struct life *life, const struct life_sight *sight,
                             const struct life_row *row)
{
    if (row->step == STEP_RESTORE || row->next == LIFE_FINAL || row->event == LIFE_LAUNCH ||
        row->event == LIFE_REPLACED_BY_HAND)
        return true;
    if (is_trial_known_by_content(life, sight) &&
        (row->next == LIFE_ON_TRIAL || row->event == LIFE_INSTALLED_BY_HAND))
        return false;
    return life_keeps_previous(life) && (*life->version || sight->leads_back);
}

void life_take_event(struct life *life, const struct life_sight *sight, enum life_event event)
{
    const struct life_row row = life_find_row(life->stage, event);
    bool is_postponed = life->stage == LIFE_REQUESTED && row.next == LIFE_PROVEN;
    bool ends_change =
        row.next != life->stage && (row.next == LIFE_PROVEN || row.next == LIFE_RETURNING);
    if (life_begins_change(life, event))
        life->has_started = false;
    /* such a driver keeps an upgrade's version as the previous one */
    if (row.step == STEP_REINIT && *sight->installed)
        life->has_switched = false;
    if (replaces_version(life, sight, &row))
        life->seen.content = 0;
    if (row.note)
        row.note(life, sight);
    if (ends_change && !is_postponed)
        life->wants_return = false;
    life->stage = row.next;
    if (!life_keeps_previous(life))
        life->subject = LIFE_OF_VERSION;
}
