// The parameters of the session and of the step.

#include <errno.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"

// The characters with which a number can begin.
#define NUMBER "-0123456789"

const char *inq_session_parameters = "{}";
const char *inq_step_parameters = "{}";

static const char *find(const char *path) {
    // An array of the step replaces that of the session as a whole, so only the first name chooses among them.
    const char *name = inq_copy(path, strcspn(path, "/"));
    const char *sources[] = {inq_step_parameters, inq_session_parameters, inq_about.defaults};
    for (size_t index = 0; index < sizeof sources / sizeof *sources; index++) {
        if (inq_json_find(sources[index], name)) {
            return inq_json_find(sources[index], path);
        }
    }
    return NULL;
}

// Returns the value if it begins with one of the characters in `starts`. `kind` names such values.
static const char *expect(const char *path, const char *starts, const char *kind) {
    const char *value = find(path);
    if (!value) {
        inq_fail("there is no parameter `%s`; plugin.toml declares the parameters", path);
    } else if (!strchr(starts, *value)) {
        inq_invalid(path, "the plugin reads `%s` as %s, which it is not", path, kind);
    }
    return inq_error() ? NULL : value;
}

bool inq_has_parameter(const char *name, ...) {
    INQ_FORMATTED(path, name);
    const char *value = find(path);
    bool is_null = value && *value == 'n';
    return value && !is_null;
}

const char *inq_text_parameter(const char *name, ...) {
    INQ_FORMATTED(path, name);
    const char *value = expect(path, "\"", "a text");
    return value ? inq_json_text(value) : "";
}

double inq_number_parameter(const char *name, ...) {
    INQ_FORMATTED(path, name);
    const char *value = expect(path, NUMBER, "a number");
    return value ? strtod(value, NULL) : 0;
}

int64_t inq_integer_parameter(const char *name, ...) {
    INQ_FORMATTED(path, name);
    const char *value = expect(path, NUMBER, "an integer");
    if (!value) {
        return 0;
    }
    errno = 0;
    int64_t integer = strtoll(value, NULL, 10);
    // JSON Schema counts 5.0 as an integer.
    if (errno != 0 || (double)integer != strtod(value, NULL)) {
        inq_invalid(path, "`%s` must be a whole number of at most 64 bits, written without an exponent", path);
        return 0;
    }
    return integer;
}

bool inq_boolean_parameter(const char *name, ...) {
    INQ_FORMATTED(path, name);
    const char *value = expect(path, "tf", "true or false");
    return value && *value == 't';
}

int inq_parameter_count(const char *name, ...) {
    INQ_FORMATTED(path, name);
    const char *value = expect(path, "[", "an array");
    return value ? inq_json_count(value) : 0;
}
