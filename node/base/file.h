/* Folders and files of one owner: nobody else may read them, and a file is there whole and durable or not at all.
 *
 *     draft (random name, 0600) -- write, fsync --> draft -- rename --> NAME -- fsync of the folder
 *
 * So a crash leaves the file that was there before, the new one, or none; beside it at most a draft, ".draft-...",
 * that nobody reads. What root puts into the folder of another user, or makes there, belongs to that user.
 */
#ifndef STAGGER_NODE_FILE_H
#define STAGGER_NODE_FILE_H

#include <stddef.h>

#include "coord/units.h"
#include "proto/base/fault.h"

#define FILE_PATH_MAX 4096
#define FILE_DRAFT ".draft-"

/* A descriptor of the folder, or -1 with a fault: it is not there (*missing, which is no fault in itself), others can
 * look into it, it belongs to another user. */
int folder_open(const char *path, bool *missing, struct fault *fault);

/* What root makes in the folder of another user belongs to that one: so an agent can read what its operator has made with
 * sudo. Both are open. False: it cannot be given. */
bool file_give(int made, int folder);

/* Makes the folder and those above it where they are missing, with permission for the owner only. */
MUST_CHECK bool folder_make(const char *path, struct fault *fault);

/* The same for the agent's own folder, which stays root's if the agent is root. */
MUST_CHECK bool folder_make_for_agent(const char *path, struct fault *fault);

/* At most `room` bytes of a file, which holds more when *size is room. Links are not followed; a file that others can
 * read is a fault, one that is not there too (*missing). No fault of files names them. */
MUST_CHECK bool file_get(int folder, const char *name, char *text, size_t room, size_t *size,
                         bool *missing, struct fault *fault);

enum file_put { FILE_PUT, FILE_TAKEN, FILE_FAILED };

/* Puts a file into the folder. Without `replace` a name that is taken stays as it is: FILE_TAKEN. */
enum file_put file_put(int folder, const char *name, const char *text, size_t size, bool replace,
                       struct fault *fault);

/* Both by the path of an agent's folder, and with that agent's rights. *missing: the folder or the file is not there. */
MUST_CHECK bool file_load(const char *folder, const char *name, char *text, size_t room,
                          size_t *size, bool *missing, struct fault *fault);
MUST_CHECK bool file_save(const char *folder, const char *name, const char *text, size_t size,
                          struct fault *fault);

/* Removes a file durably. Returns false if there is none, or it stays. */
bool file_remove(const char *folder, const char *name);

/* SHA-256 of all of an open file, from its beginning. */
MUST_CHECK bool file_hash(int fd, uint8_t hash[HASH_SIZE], struct fault *fault);

/* Returns whether two open files have the same bytes. A descriptor of -1 differs from everything. */
bool file_have_same_bytes(int one, int other);
bool file_paths_have_same_bytes(const char *one, const char *other);

#endif
