// What the SDK's sources share. `wit.h` is generated from the contract.

#ifndef INQUISITOR_INTERNAL_H
#define INQUISITOR_INTERNAL_H

#include <stdarg.h>

#include "inquisitor.h"
#include "wit.h"

// ---- What plugin.toml says. Each list ends with zeros.

typedef struct {
    const char *name;
    const char *unit;
    const char *description;
} inq_quantity;

typedef struct {
    const char *name;
    const char *version;
    const char *summary;
    const inq_quantity *quantities;
    const char *parameters_schema;
    const char *step_parameters_schema;
    // A JSON object with the default of each parameter that has one.
    const char *defaults;
    const char *const *tcp;
    const char *const *http;
} inq_description;

extern const inq_description inq_about;

// Logs the cause of a crash, and traps. It is inlined, so that it takes no place in the stack that the host shows.
__attribute__((always_inline, noreturn)) static inline void inq_crash(const char *why) {
    inq_log(INQ_ERROR, "%s", why);
    __builtin_trap();
}

// Address zero can be read in WebAssembly, so a null pointer would pass for an empty text.
static inline void inq_expect_pointer(const void *pointer) {
    if (!pointer) {
        inq_crash("a null pointer was passed to the SDK");
    }
}

// ---- memory.c

// Blocks of memory that are freed together.
typedef struct {
    struct inq_block *newest;
} inq_arena;

// The arena for new memory. It is the session's until the first observation.
extern inq_arena *inq_current;
extern inq_arena inq_session_arena;

// Returns zeroed memory of the current arena.
void *inq_allocate(size_t size);
// `finish` gets the memory when the arena is finished.
void *inq_allocate_resource(size_t size, void (*finish)(void *));
// Finishes the resources of an arena. Its memory stays valid.
void inq_finish_arena(inq_arena *arena);
void inq_free_arena(inq_arena *arena);
// As `realloc`, but it stops the plugin if there is no memory.
void *inq_resize(void *memory, size_t size);

// ---- text.c. All results are in the current arena, and end with a zero byte.

char *inq_copy(const void *bytes, size_t count);
// Returns valid UTF-8. Bytes that are none are read as Latin-1, in which many devices write "°".
wit_string_t inq_decode(const void *bytes, size_t count);
// Does that for a C string. The host would stop a plugin that passed it anything but UTF-8.
wit_string_t inq_string(const char *text);
char *inq_format_list(const char *format, va_list arguments);
char *inq_format(const char *format, ...) INQ_FORMAT(1);
// Returns the start of these bytes in quotation marks, for a message.
const char *inq_quoted(const void *bytes, size_t count);

// Declares `name` as the text that a function's format and further arguments make.
#define INQ_FORMATTED(name, format)                       \
    va_list arguments;                                    \
    va_start(arguments, format);                          \
    const char *name = inq_format_list(format, arguments); \
    va_end(arguments)

// ---- json.c. A value is a pointer to its first character, in a document that the host has checked.

// Returns the value at a path such as "probes/0/gain", or a null pointer.
const char *inq_json_find(const char *value, const char *path);
// Returns the content of a string, in the current arena.
const char *inq_json_text(const char *value);
int inq_json_count(const char *array);

// ---- The parts of a call

// The JSON of the parameters.
extern const char *inq_session_parameters;
extern const char *inq_step_parameters;

// Adds the call's error as a last reading, so that the host gets the readings from before it. Returns false if there are none.
bool inq_add_error(const wit_types_error_t *error);
// Returns the readings that were added, and forgets them.
wit_types_observation_t inq_take_readings(void);
void inq_close_rows(void);
// Returns true if the call has an error, which it moves to `error`.
bool inq_take_error(wit_types_error_t *error);

#endif
