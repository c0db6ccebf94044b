/* Looks up the runtime drivers and their settings (driver.h). */
#include "node/driver/driver.h"

#define ROW(name) &runtime_##name,
static const struct runtime_driver *const drivers[] = {SETTINGS_RUNTIMES(ROW)};

const struct runtime_driver *runtime_driver(const struct settings *settings)
{
    return drivers[settings_choice(settings, SETTING_RUNTIME_DRIVER)];
}

const struct runtime_driver *driver_find_for_supervisor(enum runtime_keeper keeper)
{
    const struct runtime_driver *const *driver = drivers;
    while ((*driver)->keeper != keeper)
        driver++;
    return *driver;
}

enum setting runtime_setting(const struct runtime_driver *driver, enum runtime_found found)
{
    const struct runtime_setting *one = driver->settings;
    while (one->found != FOUND_NOTHING && one->found != found)
        one++;
    return one->found == found ? one->setting : SETTING_COUNT;
}
