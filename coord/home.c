/* Decides which node a configuration gets; home.h has the terms. */
#include "coord/home.h"

#include <stddef.h>

enum cell : char { ANY = '.', YES = 'y', NO = 'n' };

/* Each row has a cell for each fact, with a blank between two.
 *
 *    configured
 *    | its home is missed
 *    | | its home still has the key
 *    | | | a node still runs there
 *    | | | | the other is named
 *    | | | | | by its home
 *    | | | | | | the other has the key
 *    | | | | | | | the other has the unit
 *    | | | | | | | | the file is named
 *    | | | | | | | | | a stranger answers */
/* clang-format off */
static const struct row {
    char cells[2 * HOME_FACT_COUNT];
    enum home_answer answer;
} table[] = {
    {"n . . . . . . . . .", HOME_FILL},
    {". . . . . . . . . y", HOME_REFUSE_STRANGER},
    {". y . . n . . . . .", HOME_REFUSE_MISSED},
    {". . . . n . . . . .", HOME_KEEP},
    {". . n y . . y . . .", HOME_REFUSE_RUNNING},
    {". . n . . n y . . .", HOME_REFUSE_UNNAMED},
    {". . n . . y y . . .", HOME_FOLLOW},
    {". . . . . . . y . .", HOME_REFUSE_UNIT},
    {". . . . . . . . y .", HOME_REFUSE_FILE},
    {". . . . . . . . . .", HOME_ADD_AGENT},
};
/* clang-format on */

static bool does_row_fit(const struct row *row, const struct home_facts *facts)
{
    for (size_t fact = 0; fact < HOME_FACT_COUNT; fact++)
        if (row->cells[2 * fact] == (facts->is[fact] ? NO : YES))
            return false;
    return true;
}

enum home_answer home_decide(const struct home_facts *facts)
{
    const struct row *row = table;
    while (!does_row_fit(row, facts)) /* The last row fits all facts. */
        row++;
    return row->answer;
}
