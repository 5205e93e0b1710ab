// The first error of a call.

#include "internal.h"

static wit_types_error_t first_error;
// A null pointer while the call has no error.
static const char *first_message;

// Returns false if the call has an error already.
static bool begin_error(uint8_t kind, const char *message, wit_string_t *field) {
    if (first_message) {
        return false;
    }
    first_error = (wit_types_error_t){.tag = kind};
    *field = inq_string(message);
    first_message = (const char *)field->ptr;
    return true;
}

void inq_fail(const char *message, ...) {
    INQ_FORMATTED(text, message);
    begin_error(WIT_TYPES_ERROR_FAILED, text, &first_error.val.failed);
}

void inq_unavailable(const char *message, ...) {
    INQ_FORMATTED(text, message);
    if (begin_error(WIT_TYPES_ERROR_UNAVAILABLE, text, &first_error.val.unavailable.message)) {
        first_error.val.unavailable.retry_after.is_some = false;
    }
}

void inq_invalid(const char *parameter, const char *message, ...) {
    INQ_FORMATTED(text, message);
    if (begin_error(WIT_TYPES_ERROR_INVALID_PARAMETERS, text, &first_error.val.invalid_parameters.message)) {
        first_error.val.invalid_parameters.pointer = inq_string(inq_format("/%s", parameter));
    }
}

const char *inq_error(void) {
    return first_message;
}

void inq_forget_error(void) {
    first_message = NULL;
}

bool inq_take_error(wit_types_error_t *error) {
    if (!first_message) {
        return false;
    }
    *error = first_error;
    inq_forget_error();
    return true;
}
