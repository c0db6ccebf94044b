#include "node/notify/delivery.h"

#include <assert.h>
#include <openssl/evp.h>
#include <string.h>

#include "node/base/file.h"
#include "node/base/json_value.h"
#include "node/base/light_save.h"

#define VERSION 1
#define FILE_NAME_MAX 40
#define FINGERPRINT_BYTES 8

static const char *write_file_name(enum receiver_type type, char name[FILE_NAME_MAX])
{
    snprintf(name, FILE_NAME_MAX, "delivery-%s", receiver_type_names[type]);
    return name;
}

static json_t *make_fingerprint(const struct receiver *receiver)
{
    const char *const parts[] = {receiver->url, receiver->user, receiver->password, receiver->to,
                                 receiver->secret};
    uint8_t hash[EVP_MAX_MD_SIZE] = {0};
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool is_hashed = context && EVP_DigestInit_ex(context, EVP_sha256(), NULL) == 1;
    for (size_t i = 0; is_hashed && i < sizeof parts / sizeof *parts; i++) {
        const char *part = parts[i] ? parts[i] : "";
        is_hashed = EVP_DigestUpdate(context, part, strlen(part) + 1) == 1;
    }
    is_hashed = is_hashed && EVP_DigestFinal_ex(context, hash, NULL) == 1;
    assert(is_hashed);
    EVP_MD_CTX_free(context);
    return json_hex(hash, FINGERPRINT_BYTES);
}

json_t *delivery_list_receivers(const struct receivers *receivers)
{
    json_t *list = json_object();
    for (enum receiver_type type = 0; type < RECEIVER_TYPE_COUNT; type++)
        if (receivers->list[type].url)
            json_set(list, receiver_type_names[type], make_fingerprint(&receivers->list[type]));
    return list;
}

void delivery_save(const char *dir, const struct receivers *receivers, enum receiver_type type,
                   const struct sender_result *answer)
{
    char name[FILE_NAME_MAX];
    struct fault unused;
    json_t *record =
        json_pack("{s:i, s:o, s:I, s:b, s:o}", "version", VERSION, "receiver",
                  make_fingerprint(&receivers->list[type]), "time_ms", (json_int_t)zclock_time(),
                  "taken", answer->outcome == SENDER_DELIVERED, "text", json_text(answer->text));
    if (!light_save_json(dir, write_file_name(type, name), record, &unused))
        (void)file_remove(dir, name);
}

bool delivery_load(const char *dir, enum receiver_type type, const char *fingerprint,
                   struct delivery *delivery)
{
    char name[FILE_NAME_MAX];
    json_t *record = json_load(dir, write_file_name(type, name));
    bool is_known = in_number(record, "version") == VERSION &&
                    strcmp(in_text(record, "receiver"), fingerprint) == 0;
    delivery->time_ms = in_number(record, "time_ms");
    delivery->is_taken = in_bool(record, "taken");
    snprintf(delivery->text, sizeof delivery->text, "%s", in_text(record, "text"));
    json_decref(record);
    return is_known;
}
