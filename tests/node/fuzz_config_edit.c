/* Fuzzes the edits of a node's settings, which the node's user can write. The input is both
 * app.toml and config.toml. A halt height that was written is read again, and a mempool that was
 * closed and opened leaves the file as it was, byte for byte. */
#include <assert.h>
#include <stdlib.h>
#include <string.h>

#include "node/home/config_edit.h"
#include "node/home/halt_settings.h"
#include "node/home/mempool.h"
#include "tests/node/hostile_input.h"

#define HEIGHT 4711

static void check_halt_height(const char *home)
{
    struct fault fault = {""};
    uint64_t height = 0;
    if (halt_settings_write_file(home, HEIGHT, &fault))
        assert(halt_settings_read_file(home, &height, &fault) && height == HEIGHT);
    else
        hostile_check_fault(&fault);
}

static void check_mempool(const char *home, const uint8_t *data, size_t size)
{
    struct config_file file;
    struct fault fault = {""};
    const bool was_closed = mempool_read_closed_until(home).n > 0;
    if (!mempool_close(home, (struct height){HEIGHT}, &fault)) {
        hostile_check_fault(&fault);
        return;
    }
    assert(mempool_read_closed_until(home).n == HEIGHT);
    assert(mempool_open(home, &fault));
    assert(config_file_read(home, "config.toml", &file, &fault));
    assert(was_closed || (file.size == size && memcmp(file.text, data, size) == 0));
    free(file.text);
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    hostile_write_file("config/app.toml", data, size);
    hostile_write_file("config/config.toml", data, size);
    check_halt_height(hostile_get_folder());
    check_mempool(hostile_get_folder(), data, size);
    return 0;
}
