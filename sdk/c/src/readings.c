// Collects the readings of one observation.

#include <math.h>
#include <string.h>

#include "internal.h"

struct inq_reading {
    struct inq_reading *next;
    // A waveform uses all of this but the value.
    wit_types_reading_t fields;
    // A waveform has samples, and the seconds between two of them.
    wit_list_f64_t samples;
    double interval;
    // Whether a field was set after an error. It may then hold the zero of the function that has failed.
    bool is_spoiled;
};

static inq_reading *first;
static inq_reading **end = &first;
static size_t count;

static wit_types_value_t number(double value) {
    return (wit_types_value_t){WIT_TYPES_VALUE_NUMBER, {.number = value}};
}

static wit_types_value_t integer(int64_t value) {
    return (wit_types_value_t){WIT_TYPES_VALUE_INTEGER, {.integer = value}};
}

static wit_types_value_t text(const char *value) {
    return (wit_types_value_t){WIT_TYPES_VALUE_TEXT, {.text = inq_string(value)}};
}

static wit_types_value_t boolean(bool value) {
    return (wit_types_value_t){WIT_TYPES_VALUE_BOOLEAN, {.boolean = value}};
}

// The host refuses a quantity that is not declared, and names those that are.
static const char *declared_unit(const char *name) {
    const char *unit = "1";
    for (const inq_quantity *quantity = inq_about.quantities; quantity->name; quantity++) {
        if (strcmp(quantity->name, name) == 0) {
            return quantity->unit;
        }
        if (strcmp(quantity->name, "*") == 0) {
            unit = quantity->unit;
        }
    }
    return unit;
}

static inq_reading *add(const char *quantity, wit_types_value_t value, const char *unit) {
    inq_reading *reading = inq_allocate(sizeof *reading);
    reading->fields.quantity = inq_string(quantity);
    reading->fields.value = value;
    reading->fields.unit = inq_string(unit);
    reading->fields.confidence = 1;
    if (inq_current == &inq_session_arena) {
        inq_fail("only `inq_observe` can add a reading");
    }
    // The value may be the zero of a function that has failed, and the author may still forget that error.
    if (!inq_error()) {
        *end = reading;
        end = &reading->next;
        count++;
    }
    return reading;
}

static void note_change(inq_reading *reading) {
    reading->is_spoiled |= inq_error() != NULL;
}

static void set_attribute(inq_reading *reading, const char *name, wit_types_value_t value) {
    note_change(reading);
    wit_types_list_attribute_t *attributes = &reading->fields.attributes;
    for (size_t index = 0; index < attributes->len; index++) {
        if (strcmp((const char *)attributes->ptr[index].name.ptr, name) == 0) {
            attributes->ptr[index].value = value;
            return;
        }
    }
    wit_types_attribute_t *longer = inq_allocate((attributes->len + 1) * sizeof *longer);
    for (size_t index = 0; index < attributes->len; index++) {
        longer[index] = attributes->ptr[index];
    }
    longer[attributes->len++] = (wit_types_attribute_t){inq_string(name), value};
    attributes->ptr = longer;
}

inq_reading *inq_add_number(const char *quantity, double value) {
    return add(quantity, number(value), declared_unit(quantity));
}

inq_reading *inq_add_integer(const char *quantity, int64_t value) {
    return add(quantity, integer(value), declared_unit(quantity));
}

inq_reading *inq_add_text(const char *quantity, const char *value) {
    return add(quantity, text(value), "1");
}

inq_reading *inq_add_boolean(const char *quantity, bool value) {
    return add(quantity, boolean(value), "1");
}

inq_reading *inq_add_waveform(const char *quantity, const double *samples, size_t length, double interval) {
    if (length == 0 || !(interval > 0 && isfinite(interval))) {
        inq_fail("the waveform of %s needs at least one sample, and an interval above zero", quantity);
    }
    inq_reading *reading = inq_add_number(quantity, 0);
    reading->samples = (wit_list_f64_t){(double *)inq_copy(samples, length * sizeof *samples), length};
    reading->interval = interval;
    set_attribute(reading, "sample_interval", number(interval));
    return reading;
}

inq_reading *inq_add_loss(const char *quantity, int64_t from, int64_t until, const char *why) {
    inq_reading *reading = inq_add_text(quantity, why);
    set_attribute(reading, "inquisitor:lost-from", integer(from));
    set_attribute(reading, "inquisitor:lost-until", integer(until));
    return reading;
}

// Contract 1.0 has no result with both readings and an error, so the error travels as a reading of text.
bool inq_add_error(const wit_types_error_t *error) {
    end = &first;
    while (*end) {
        if ((*end)->is_spoiled) {
            *end = (*end)->next;
            count--;
        } else {
            end = &(*end)->next;
        }
    }
    if (!first) {
        return false;
    }
    inq_reading *reading = inq_add_text((const char *)first->fields.quantity.ptr, "");
    wit_string_t *message = &reading->fields.value.val.text;
    if (error->tag == WIT_TYPES_ERROR_INVALID_PARAMETERS) {
        *message = error->val.invalid_parameters.message;
        set_attribute(reading, "inquisitor:error", text("invalid-parameters"));
        set_attribute(reading, "inquisitor:pointer", text((const char *)error->val.invalid_parameters.pointer.ptr));
    } else if (error->tag == WIT_TYPES_ERROR_UNAVAILABLE) {
        *message = error->val.unavailable.message;
        set_attribute(reading, "inquisitor:error", text("unavailable"));
    } else {
        *message = error->val.failed;
        set_attribute(reading, "inquisitor:error", text("failed"));
    }
    return true;
}

void inq_set_uncertainty(inq_reading *reading, double uncertainty) {
    note_change(reading);
    reading->fields.uncertainty = (wit_option_f64_t){true, uncertainty};
}

void inq_set_unit(inq_reading *reading, const char *unit) {
    note_change(reading);
    reading->fields.unit = inq_string(unit);
}

void inq_set_time(inq_reading *reading, int64_t time) {
    note_change(reading);
    reading->fields.time = (wit_types_option_timestamp_t){true, time};
}

void inq_set_confidence(inq_reading *reading, double confidence) {
    note_change(reading);
    reading->fields.confidence = confidence;
}

void inq_set_channel(inq_reading *reading, const char *name, int channels) {
    set_attribute(reading, "inquisitor:channel", text(name));
    set_attribute(reading, "inquisitor:channels", integer(channels));
}

void inq_set_counter(inq_reading *reading) {
    set_attribute(reading, "inquisitor:counter", boolean(true));
}

void inq_set_changed(inq_reading *reading, double gain, double offset) {
    note_change(reading);
    if (gain != 1) {
        set_attribute(reading, "inquisitor:gain", number(gain));
    }
    if (offset != 0) {
        set_attribute(reading, "inquisitor:offset", number(offset));
    }
}

void inq_set_text_attribute(inq_reading *reading, const char *name, const char *value) {
    set_attribute(reading, name, text(value));
}

void inq_set_number_attribute(inq_reading *reading, const char *name, double value) {
    set_attribute(reading, name, number(value));
}

void inq_set_boolean_attribute(inq_reading *reading, const char *name, bool value) {
    set_attribute(reading, name, boolean(value));
}

double inq_uncertainty(double accuracy) {
    return accuracy / sqrt(3);
}

static wit_types_series_t series_of(inq_reading *waveform, int64_t now) {
    wit_types_reading_t *fields = &waveform->fields;
    size_t length = waveform->samples.len;
    double step = waveform->interval * 1e9;
    int64_t start = fields->time.is_some ? fields->time.val : now - llround((double)(length - 1) * step);
    int64_t *times = inq_allocate(length * sizeof *times);
    for (size_t index = 0; index < length; index++) {
        times[index] = start + llround((double)index * step);
    }
    return (wit_types_series_t){
        .quantity = fields->quantity,
        .unit = fields->unit,
        .times = {times, length},
        .values = waveform->samples,
        .uncertainties = {&fields->uncertainty.val, fields->uncertainty.is_some ? 1 : 0},
        .confidence = fields->confidence,
        .attributes = fields->attributes,
    };
}

wit_types_observation_t inq_take_readings(void) {
    wit_types_observation_t all = {
        .readings.ptr = inq_allocate(count * sizeof(wit_types_reading_t)),
        .series.ptr = inq_allocate(count * sizeof(wit_types_series_t)),
    };
    int64_t now = 0;
    for (inq_reading *reading = first; reading; reading = reading->next) {
        if (reading->samples.len == 0) {
            all.readings.ptr[all.readings.len++] = reading->fields;
            continue;
        }
        // All waveforms end at the same time, so that the samples of two channels have the same times.
        if (all.series.len == 0) {
            now = inq_now();
        }
        all.series.ptr[all.series.len++] = series_of(reading, now);
    }
    first = NULL;
    end = &first;
    count = 0;
    return all;
}
