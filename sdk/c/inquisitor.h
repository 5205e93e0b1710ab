// The SDK for instruments in C and C++. `inquisitor plugin build` keeps a project's copy of this header up to date.
//
// Memory: you free nothing that a function here returns. What you get in `inq_observe` lasts until that function returns.
// What you get in `inq_open` lasts for the whole session. The SDK copies what you pass to it.
//
// Errors: the first error of a call is kept, and the host gets it with the readings from before it. From then on, the
// functions here do nothing, and return zero or an empty text. Only a loop needs to ask `inq_error`.

#ifndef INQUISITOR_H
#define INQUISITOR_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#ifdef __cplusplus
extern "C" {
#endif

// Marks a parameter that works as the format of `printf`.
#define INQ_FORMAT(position) __attribute__((format(printf, position, position + 1)))

// ---- Functions that you define

// Takes readings. Only this function is required.
void inq_observe(void);
// Runs at the start of a session, before the first observation.
void inq_open(void);
// Runs at the end of a session whose `inq_open` has succeeded, while its connections are still open.
void inq_close(void);

// ---- Parameters
//
// The step's value comes first, then the instrument's, and then the default in plugin.toml. A name can lead into arrays and
// objects, as in `inq_number_parameter("probes/%d/gain", index)`.

const char *inq_text_parameter(const char *name, ...) INQ_FORMAT(1);
double inq_number_parameter(const char *name, ...) INQ_FORMAT(1);
int64_t inq_integer_parameter(const char *name, ...) INQ_FORMAT(1);
bool inq_boolean_parameter(const char *name, ...) INQ_FORMAT(1);
// Returns the length of an array.
int inq_parameter_count(const char *name, ...) INQ_FORMAT(1);
bool inq_has_parameter(const char *name, ...) INQ_FORMAT(1);

// ---- Connections

typedef struct inq_connection inq_connection;

// Connects to `host:port`, or to the serial port of that name. The timeout is for connecting, and then for each whole
// answer. The SDK closes the connection when it frees its memory.
inq_connection *inq_connect(const char *address, int timeout_ms);
// Sets the character that ends the device's lines. The default is '\n'.
void inq_set_line_end(inq_connection *connection, char end);
// Sends exactly these bytes.
void inq_send(inq_connection *connection, const void *bytes, size_t count);
// Sends a text, which must have its own line end.
void inq_command(inq_connection *connection, const char *text, ...) INQ_FORMAT(2);
// Sends such a text, and returns the next line.
const char *inq_query(inq_connection *connection, const char *text, ...) INQ_FORMAT(2);
// Returns the next line, without its end.
const char *inq_line(inq_connection *connection);
// Returns the next `count` bytes. After an error, they are all zero.
const uint8_t *inq_bytes(inq_connection *connection, size_t count);

// ---- HTTP

typedef struct {
    const char *url;
    // The default is GET, or POST with a body.
    const char *method;
    // Lines such as "Accept: text/plain", with a null pointer after the last one.
    const char *const *headers;
    const char *body;
    // For each part of the request. The default is 10,000.
    int timeout_ms;
} inq_request;

typedef struct {
    // Zero after an error.
    int status;
    // Ends with a zero byte, which `size` does not count.
    const char *body;
    size_t size;
} inq_answer;

// Sends a request, and follows no redirect.
inq_answer inq_http(inq_request request);
// Returns the body of a page. A status other than 2xx is an error, so that an error page never becomes a reading.
const char *inq_get(const char *url, ...) INQ_FORMAT(1);

// ---- The rows of the data source

bool inq_has_column(const char *column);
// Moves to the next row, or to the first. Returns false after the last one.
bool inq_next_row(void);
// Returns false if the cell is empty. Reading an empty cell is an error.
bool inq_has_cell(const char *column);
double inq_number_cell(const char *column);
// Texts and bytes last until the next row.
const char *inq_text_cell(const char *column);
const uint8_t *inq_bytes_cell(const char *column, size_t *count);
bool inq_boolean_cell(const char *column);
int64_t inq_time_cell(const char *column);

// ---- Readings
//
// A reading has the unit that plugin.toml gives its quantity. All times are nanoseconds since 1970 in UTC.

typedef struct inq_reading inq_reading;

inq_reading *inq_add_number(const char *quantity, double value);
inq_reading *inq_add_integer(const char *quantity, int64_t value);
inq_reading *inq_add_text(const char *quantity, const char *value);
inq_reading *inq_add_boolean(const char *quantity, bool value);
// Adds samples that are `interval` seconds apart. Without a time for the first one, the last one is from now.
inq_reading *inq_add_waveform(const char *quantity, const double *samples, size_t count, double interval);
// Reports that values from between two times existed, and could not be read.
inq_reading *inq_add_loss(const char *quantity, int64_t from, int64_t until, const char *why);

// The standard uncertainty, in the reading's unit.
void inq_set_uncertainty(inq_reading *reading, double uncertainty);
// A UCUM code, such as "Cel".
void inq_set_unit(inq_reading *reading, const char *unit);
// When the device took the reading, if that was not now.
void inq_set_time(inq_reading *reading, int64_t time);
// From 0 to 1. The default is 1.
void inq_set_confidence(inq_reading *reading, double confidence);
// Names the sensor, which is one of `count` with this quantity. The host judges each of them on its own.
void inq_set_channel(inq_reading *reading, const char *name, int count);
// Marks a quantity that only counts up, apart from a reset. Prometheus gets it as a counter.
void inq_set_counter(inq_reading *reading);
// Declares that the value is gain × raw value + offset. Reports show this.
void inq_set_changed(inq_reading *reading, double gain, double offset);
void inq_set_text_attribute(inq_reading *reading, const char *name, const char *value);
void inq_set_number_attribute(inq_reading *reading, const char *name, double value);
void inq_set_boolean_attribute(inq_reading *reading, const char *name, bool value);

// Returns the number in a device's answer. Unlike `atof`, it reads neither "" as 0 nor "4,5" as 4: those are errors.
double inq_decimal(const char *text);
// Returns the standard uncertainty of a reading whose true value lies within ± `accuracy` (GUM 4.3.7).
double inq_uncertainty(double accuracy);
int64_t inq_now(void);

// ---- Errors

// The instrument cannot give a reading, and another attempt will not help.
void inq_fail(const char *message, ...) INQ_FORMAT(1);
// The device is not there now, and the host may try again. Timeouts and lost connections are such errors.
void inq_unavailable(const char *message, ...) INQ_FORMAT(1);
// A parameter is wrong. The host underlines it in the manifest.
void inq_invalid(const char *parameter, const char *message, ...) INQ_FORMAT(2);
// Returns the message of the call's error, or a null pointer.
const char *inq_error(void);
// Goes on as if there had been no error, for example to ask again or to read the next sensor.
void inq_forget_error(void);

// ---- The host

typedef enum { INQ_TRACE, INQ_DEBUG, INQ_INFO, INQ_WARN, INQ_ERROR } inq_level;

// Writes to the inquiry's log, also after an error.
void inq_log(inq_level level, const char *message, ...) INQ_FORMAT(2);
// Fills `state` with the bytes of an earlier round, and returns true. If there are none of this size, it changes nothing.
bool inq_load_state(void *state, size_t size);
// The host keeps these bytes if the step succeeds.
void inq_store_state(const void *state, size_t size);
// Long work should ask this now and then, and return early.
bool inq_is_cancelled(void);

#ifdef __cplusplus
}
#endif

#endif
