// The exports of the plugin contract, which call the author's functions.

#include <stdio.h>
#include <stdlib.h>

#include "internal.h"

// An instance has one session, whose data are the globals of the SDK and of the author.
struct exports_wit_instrument_session_t {
    char unused;
};

static exports_wit_instrument_session_t session;
static inq_arena call_arena;

__attribute__((weak)) void inq_open(void) {}
__attribute__((weak)) void inq_close(void) {}

static void add_capabilities(exports_wit_metadata_list_capability_t *list, uint8_t kind, const char *const *targets) {
    for (; *targets; targets++) {
        list->ptr = inq_resize(list->ptr, (list->len + 1) * sizeof *list->ptr);
        // Each case is a text, at the same place in the union.
        list->ptr[list->len++] = (exports_wit_metadata_capability_t){kind, {inq_string(*targets)}};
    }
}

void exports_wit_metadata_describe(exports_wit_metadata_description_t *description) {
    *description = (exports_wit_metadata_description_t){
        .name = inq_string(inq_about.name),
        .version = inq_string(inq_about.version),
        .summary = inq_string(inq_about.summary),
        .parameters_schema = inq_string(inq_about.parameters_schema),
        .step_parameters_schema = inq_string(inq_about.step_parameters_schema),
    };
    exports_wit_metadata_list_quantity_t *list = &description->quantities;
    for (const inq_quantity *quantity = inq_about.quantities; quantity->name; quantity++) {
        list->ptr = inq_resize(list->ptr, (list->len + 1) * sizeof *list->ptr);
        list->ptr[list->len++] = (exports_wit_metadata_quantity_t){
            inq_string(quantity->name),
            inq_string(quantity->unit),
            inq_string(quantity->description),
        };
    }
    add_capabilities(&description->capabilities, EXPORTS_WIT_METADATA_CAPABILITY_TCP, inq_about.tcp);
    add_capabilities(&description->capabilities, EXPORTS_WIT_METADATA_CAPABILITY_HTTP, inq_about.http);
}

bool exports_wit_instrument_static_session_open(
    exports_wit_instrument_json_t *parameters, exports_wit_instrument_own_session_t *handle, wit_types_error_t *error) {
    // A line of `printf` must reach the log before a crash does.
    setvbuf(stdout, NULL, _IOLBF, 0);
    inq_session_parameters = inq_copy(parameters->ptr, parameters->len);
    wit_string_free(parameters);
    inq_open();
    inq_close_rows();
    if (inq_take_error(error)) {
        return false;
    }
    *handle = exports_wit_instrument_session_new(&session);
    return true;
}

// The host has copied the result of the previous call by now.
static void begin_call(void) {
    inq_free_arena(&call_arena);
    inq_current = &call_arena;
    inq_step_parameters = "{}";
}

static void end_call(void) {
    inq_close_rows();
    inq_finish_arena(&call_arena);
    fflush(stdout);
}

bool exports_wit_instrument_method_session_observe(
    exports_wit_instrument_borrow_session_t self, exports_wit_instrument_step_t *step,
    wit_types_observation_t *observation, wit_types_error_t *error) {
    (void)self;
    begin_call();
    inq_step_parameters = inq_copy(step->parameters.ptr, step->parameters.len);
    exports_wit_instrument_step_free(step);
    inq_observe();
    bool has_failed = inq_take_error(error);
    bool is_error_in_readings = has_failed && inq_add_error(error);
    *observation = inq_take_readings();
    end_call();
    // Closing a connection reports nothing to the next call.
    inq_forget_error();
    return !has_failed || is_error_in_readings;
}

void exports_wit_instrument_session_destructor(exports_wit_instrument_session_t *self) {
    (void)self;
    begin_call();
    inq_close();
    end_call();
    inq_finish_arena(&inq_session_arena);
}

// The contract requires these three methods. The host calls them only if `lifecycle` says so.

bool exports_wit_instrument_method_session_calibrate(
    exports_wit_instrument_borrow_session_t self, exports_wit_instrument_calibration_t *result, wit_types_error_t *error) {
    (void)self, (void)result, (void)error;
    abort();
}

bool exports_wit_instrument_method_session_checkpoint(
    exports_wit_instrument_borrow_session_t self, wit_list_u8_t *checkpoint, wit_types_error_t *error) {
    (void)self, (void)checkpoint, (void)error;
    abort();
}

bool exports_wit_instrument_method_session_restore(
    exports_wit_instrument_borrow_session_t self, wit_list_u8_t *checkpoint, wit_types_error_t *error) {
    (void)self, (void)checkpoint, (void)error;
    abort();
}

// Results lie in arenas, so these functions replace the generated ones, which would free each text and list.

#define KEEP_RESULT(function, name)                                                                              \
    __attribute__((export_name("cabi_post_inquisitor:instrument/" name))) void __wasm_export_##function##_post_return( \
        uint8_t *result) {                                                                                       \
        (void)result;                                                                                            \
    }

KEEP_RESULT(exports_wit_metadata_describe, "metadata@1.0.0#describe")
KEEP_RESULT(exports_wit_instrument_static_session_open, "instrument@1.0.0#[static]session.open")
KEEP_RESULT(exports_wit_instrument_method_session_observe, "instrument@1.0.0#[method]session.observe")

// The bindings refer to this, to pull in an object with the component's types. The linker gets those as WIT instead.
void __component_type_object_force_link_wit(void) {}
