/* Fuzzes the reader of network files. For any bytes it must either return a network that can be
 * simulated, or refuse them with one line. */
#include <assert.h>
#include <stdint.h>
#include <string.h>
#include <unistd.h>

#include "sim/genesis/network_file.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    char path[32], error[INPUT_ERROR_MAX] = "";
    struct genesis genesis;
    struct network_reading reading = {.column = 0};
    FILE *stream = tmpfile();
    int file = stream ? fileno(stream) : -1;
    int64_t total = 0;
    assert(file >= 0 && write(file, data, size) == (ssize_t)size && lseek(file, 0, SEEK_SET) == 0);
    snprintf(path, sizeof path, "/dev/fd/%d", file);
    if (network_from_file(path, &(struct table_hints){NULL, 0}, &genesis, &reading, error)) {
        assert(genesis.record_count > 0 && genesis.chain_id[0]);
        for (uint32_t i = 0; i < genesis.record_count; i++) {
            assert(genesis.records[i].power > 0 && genesis.records[i].moniker[0]);
            total += genesis.records[i].power;
            assert(total > 0 && total <= GENESIS_POWER_MAX);
        }
        genesis_clear(&genesis);
    } else {
        assert(error[0] && !strchr(error, '\n'));
    }
    reading_clear(&reading);
    assert(fclose(stream) == 0);
    return 0;
}
