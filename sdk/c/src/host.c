// The log, the state and the clock.

#include <inttypes.h>
#include <string.h>
#include <time.h>

#include "internal.h"

void inq_log(inq_level level, const char *message, ...) {
    INQ_FORMATTED(text, message);
    wit_string_t line = inq_string(text);
    wit_context_log(level, &line, &(wit_context_list_attribute_t){0});
}

bool inq_load_state(void *state, size_t size) {
    wit_list_u8_t kept;
    if (!wit_state_load(&kept)) {
        return false;
    }
    bool fits = kept.len == size;
    if (fits) {
        memcpy(state, kept.ptr, size);
    }
    wit_list_u8_free(&kept);
    return fits;
}

void inq_store_state(const void *state, size_t size) {
    wit_state_state_error_t error;
    if (!inq_error() && !wit_state_store(&(wit_list_u8_t){(uint8_t *)state, size}, &error)) {
        inq_fail("the state has %zu bytes, and the host keeps at most %" PRIu64, size, error.val.too_large);
    }
}

bool inq_is_cancelled(void) {
    return wit_context_cancelled();
}

int64_t inq_now(void) {
    struct timespec now;
    timespec_get(&now, TIME_UTC);
    return (int64_t)now.tv_sec * 1000000000 + now.tv_nsec;
}
