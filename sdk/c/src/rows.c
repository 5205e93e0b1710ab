// Reads the data source row by row, while one batch is in memory.

#include <inttypes.h>
#include <string.h>

#include "internal.h"

#define BATCH 8192

typedef struct {
    wit_substrate_list_column_info_t columns;
    bool is_open;
    wit_substrate_own_rows_t rows;
    wit_substrate_option_batch_t batch;
    // The position in the batch.
    uint32_t row;
    // Holds the texts of the current row.
    inq_arena texts;
} Reader;

// A null pointer until a call asks for the data.
static Reader *reader;

static void report(wit_substrate_substrate_error_t *error) {
    if (error->tag == WIT_SUBSTRATE_SUBSTRATE_ERROR_NONE) {
        inq_fail("the inquiry has no data; name a source under `substrate`");
        return;
    }
    // Each other case is a text, at the same place in the union.
    const char *why = inq_copy(error->val.malformed.ptr, error->val.malformed.len);
    if (error->tag == WIT_SUBSTRATE_SUBSTRATE_ERROR_UNAVAILABLE) {
        inq_unavailable("the data cannot be read: %s", why);
    } else {
        inq_fail("the data cannot be read: %s", why);
    }
    wit_substrate_substrate_error_free(error);
}

static void drop_batch(void) {
    wit_substrate_option_batch_free(&reader->batch);
    reader->batch.is_some = false;
}

void inq_close_rows(void) {
    if (!reader) {
        return;
    }
    drop_batch();
    if (reader->is_open) {
        wit_substrate_rows_drop_own(reader->rows);
    }
    wit_substrate_list_column_info_free(&reader->columns);
    inq_free_arena(&reader->texts);
    reader = NULL;
}

static bool has_columns(void) {
    if (!reader && !inq_error()) {
        wit_substrate_list_column_info_t columns;
        wit_substrate_substrate_error_t error;
        if (wit_substrate_columns(&columns, &error)) {
            reader = inq_allocate(sizeof *reader);
            reader->columns = columns;
        } else {
            report(&error);
        }
    }
    return !inq_error();
}

// Returns the position of a column, or -1.
static int position_of(const char *name) {
    for (size_t index = 0; has_columns() && index < reader->columns.len; index++) {
        wit_string_t *known = &reader->columns.ptr[index].name;
        if (known->len == strlen(name) && memcmp(known->ptr, name, known->len) == 0) {
            return (int)index;
        }
    }
    return -1;
}

bool inq_has_column(const char *column) {
    return position_of(column) >= 0;
}

bool inq_next_row(void) {
    if (!has_columns()) {
        return false;
    }
    inq_free_arena(&reader->texts);
    if (reader->batch.is_some && ++reader->row < reader->batch.val.rows) {
        return true;
    }
    drop_batch();
    reader->row = 0;
    wit_substrate_substrate_error_t error;
    if (!reader->is_open) {
        reader->is_open = wit_substrate_static_rows_open(&(wit_substrate_selection_t){0}, &reader->rows, &error);
    }
    if (!reader->is_open ||
        !wit_substrate_method_rows_next(wit_substrate_borrow_rows(reader->rows), BATCH, &reader->batch, &error)) {
        report(&error);
    }
    return reader->batch.is_some;
}

static const wit_substrate_column_t *column_of(const char *name) {
    int position = position_of(name);
    if (position < 0) {
        inq_fail("the data have no column `%s`", name);
    } else if (!reader->batch.is_some) {
        inq_fail("there is no current row; call `inq_next_row` before you read a cell");
    }
    return inq_error() ? NULL : &reader->batch.val.columns.ptr[position];
}

bool inq_has_cell(const char *name) {
    const wit_substrate_column_t *column = column_of(name);
    if (!column) {
        return false;
    }
    return !column->present.is_some || (column->present.val.ptr[reader->row / 8] >> reader->row % 8 & 1);
}

// Returns the values of a column if its current cell is of this type. `kind` names the type.
static const wit_substrate_column_values_t *values_of(const char *name, uint8_t type, const char *kind) {
    const wit_substrate_column_t *column = column_of(name);
    if (!column) {
        return NULL;
    }
    if (column->values.tag != type) {
        inq_fail("column `%s` does not hold %s", name, kind);
    } else if (!inq_has_cell(name)) {
        inq_fail("column `%s` is empty in row %" PRIu64, name, reader->batch.val.first_row + reader->row + 1);
    }
    return inq_error() ? NULL : &column->values;
}

double inq_number_cell(const char *name) {
    const wit_substrate_column_t *column = column_of(name);
    bool is_integer = column && column->values.tag == WIT_SUBSTRATE_COLUMN_VALUES_INTEGER;
    uint8_t type = is_integer ? WIT_SUBSTRATE_COLUMN_VALUES_INTEGER : WIT_SUBSTRATE_COLUMN_VALUES_NUMBER;
    const wit_substrate_column_values_t *values = values_of(name, type, "numbers");
    if (!values) {
        return 0;
    }
    return is_integer ? (double)values->val.integer.ptr[reader->row] : values->val.number.ptr[reader->row];
}

const char *inq_text_cell(const char *name) {
    const wit_substrate_column_values_t *values = values_of(name, WIT_SUBSTRATE_COLUMN_VALUES_TEXT, "texts");
    if (!values) {
        return "";
    }
    inq_arena *outer = inq_current;
    inq_current = &reader->texts;
    const char *text = inq_copy(values->val.text.ptr[reader->row].ptr, values->val.text.ptr[reader->row].len);
    inq_current = outer;
    return text;
}

const uint8_t *inq_bytes_cell(const char *name, size_t *count) {
    const wit_substrate_column_values_t *values = values_of(name, WIT_SUBSTRATE_COLUMN_VALUES_BYTES, "bytes");
    *count = values ? values->val.bytes.ptr[reader->row].len : 0;
    return values ? values->val.bytes.ptr[reader->row].ptr : (const uint8_t *)"";
}

bool inq_boolean_cell(const char *name) {
    const wit_substrate_column_values_t *values = values_of(name, WIT_SUBSTRATE_COLUMN_VALUES_BOOLEAN, "true or false");
    return values && values->val.boolean.ptr[reader->row];
}

int64_t inq_time_cell(const char *name) {
    const wit_substrate_column_values_t *values = values_of(name, WIT_SUBSTRATE_COLUMN_VALUES_TIMESTAMP, "times");
    return values ? values->val.timestamp.ptr[reader->row] : 0;
}
