// HTTP through the host, which adds TLS, the headers of the grant and its login.

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"

#define DEFAULT_TIMEOUT_MS 10000
// The bytes of one read, and the most that WASI takes in one blocking write.
#define READ 65536
#define WRITE 4096

static const char *reason(const wit_http_error_code_t *error) {
    switch (error->tag) {
    case WIT_HTTP_ERROR_CODE_DNS_TIMEOUT:
    case WIT_HTTP_ERROR_CODE_DNS_ERROR:
    case WIT_HTTP_ERROR_CODE_DESTINATION_NOT_FOUND:
        return "the name has no address";
    case WIT_HTTP_ERROR_CODE_DESTINATION_IP_PROHIBITED:
    case WIT_HTTP_ERROR_CODE_HTTP_REQUEST_DENIED:
        return "the request was denied";
    case WIT_HTTP_ERROR_CODE_CONNECTION_REFUSED:
        return "the connection was refused";
    case WIT_HTTP_ERROR_CODE_CONNECTION_TIMEOUT:
    case WIT_HTTP_ERROR_CODE_CONNECTION_READ_TIMEOUT:
    case WIT_HTTP_ERROR_CODE_HTTP_RESPONSE_TIMEOUT:
        return "the server did not answer in time";
    case WIT_HTTP_ERROR_CODE_TLS_PROTOCOL_ERROR:
    case WIT_HTTP_ERROR_CODE_TLS_CERTIFICATE_ERROR:
    case WIT_HTTP_ERROR_CODE_TLS_ALERT_RECEIVED:
        return "TLS failed";
    default:
        return inq_format("the request failed with case %d of WASI's `error-code`", error->tag);
    }
}

// The query may hold a key.
static const char *shown(const char *url) {
    return inq_copy(url, strcspn(url, "?"));
}

static void report(const char *url, wit_http_error_code_t *error) {
    inq_unavailable("%s: %s", shown(url), reason(error));
    wit_http_error_code_free(error);
}

static wit_http_tuple2_field_key_field_value_t field(const char *line) {
    size_t length = strcspn(line, ":");
    const char *value = line + length + strspn(line + length, ": ");
    return (wit_http_tuple2_field_key_field_value_t){inq_decode(line, length), {(uint8_t *)value, strlen(value)}};
}

static bool make_headers(const inq_request *request, wit_http_own_fields_t *headers) {
    size_t count = 0;
    while (request->headers && request->headers[count]) {
        count++;
    }
    wit_http_list_tuple2_field_key_field_value_t fields = {inq_allocate((count + 1) * sizeof *fields.ptr), count};
    for (size_t index = 0; index < count; index++) {
        fields.ptr[index] = field(request->headers[index]);
    }
    if (request->body) {
        fields.ptr[fields.len++] = field(inq_format("content-length: %zu", strlen(request->body)));
    }
    wit_http_header_error_t error;
    return wit_http_static_fields_from_list(&fields, headers, &error);
}

// Returns the path and the query, with escapes for what a request line cannot hold.
static wit_string_t target_of(const char *rest) {
    size_t length = strcspn(rest, "#");
    char *target = inq_allocate(3 * length + 2);
    char *end = target;
    if (*rest != '/') {
        *end++ = '/';
    }
    for (size_t index = 0; index < length; index++) {
        uint8_t byte = (uint8_t)rest[index];
        end += sprintf(end, byte > ' ' && byte <= '~' ? "%c" : "%%%02X", byte);
    }
    return inq_string(target);
}

static bool address(wit_http_borrow_outgoing_request_t outgoing, const inq_request *request) {
    bool is_https = strncmp(request->url, "https://", 8) == 0;
    if (!is_https && strncmp(request->url, "http://", 7) != 0) {
        return false;
    }
    const char *start = strchr(request->url, '/') + 2;
    size_t length = strcspn(start, "/?#");
    wit_string_t authority = inq_decode(start, length);
    wit_string_t target = target_of(start + length);
    wit_http_scheme_t scheme = {.tag = is_https ? WIT_HTTP_SCHEME_HTTPS : WIT_HTTP_SCHEME_HTTP};
    const char *usual_method = request->body ? "POST" : "GET";
    wit_http_method_t method = {WIT_HTTP_METHOD_OTHER, {inq_string(request->method ? request->method : usual_method)}};
    return !memchr(start, '@', length) && wit_http_method_outgoing_request_set_method(outgoing, &method) &&
           wit_http_method_outgoing_request_set_scheme(outgoing, &scheme) &&
           wit_http_method_outgoing_request_set_authority(outgoing, &authority) &&
           wit_http_method_outgoing_request_set_path_with_query(outgoing, &target);
}

static wit_http_own_request_options_t timeouts(int milliseconds) {
    uint64_t nanoseconds = (uint64_t)(milliseconds > 0 ? milliseconds : DEFAULT_TIMEOUT_MS) * 1000000;
    wit_http_own_request_options_t options = wit_http_constructor_request_options();
    wit_http_borrow_request_options_t borrowed = wit_http_borrow_request_options(options);
    wit_http_method_request_options_set_connect_timeout(borrowed, &nanoseconds);
    wit_http_method_request_options_set_first_byte_timeout(borrowed, &nanoseconds);
    wit_http_method_request_options_set_between_bytes_timeout(borrowed, &nanoseconds);
    return options;
}

// Failures are not reported here, because the answer tells better why the server took no body.
static void send_body(wit_http_own_outgoing_body_t body, const char *text) {
    wit_http_own_output_stream_t output;
    wit_http_method_outgoing_body_write(wit_http_borrow_outgoing_body(body), &output);
    size_t length = strlen(text);
    for (size_t start = 0; start < length; start += WRITE) {
        wit_list_u8_t part = {(uint8_t *)text + start, length - start < WRITE ? length - start : WRITE};
        wit_streams_stream_error_t error;
        if (!wit_streams_method_output_stream_blocking_write_and_flush(wit_streams_borrow_output_stream(output), &part, &error)) {
            wit_streams_stream_error_free(&error);
            break;
        }
    }
    wit_streams_output_stream_drop_own(output);
    wit_http_error_code_t error;
    if (!wit_http_static_outgoing_body_finish(body, NULL, &error)) {
        wit_http_error_code_free(&error);
    }
}

static bool start(const inq_request *request, wit_http_own_future_incoming_response_t *future) {
    wit_http_own_fields_t headers;
    if (!make_headers(request, &headers)) {
        inq_fail("a header for %s is malformed, or only the host may set it", shown(request->url));
        return false;
    }
    wit_http_own_outgoing_request_t outgoing = wit_http_constructor_outgoing_request(headers);
    if (!address(wit_http_borrow_outgoing_request(outgoing), request)) {
        wit_http_outgoing_request_drop_own(outgoing);
        inq_fail("a URL begins with http:// or https:// and has no login, and a method is one word");
        return false;
    }
    wit_http_own_outgoing_body_t body;
    wit_http_method_outgoing_request_body(wit_http_borrow_outgoing_request(outgoing), &body);
    wit_http_own_request_options_t options = timeouts(request->timeout_ms);
    wit_http_error_code_t error;
    if (!wit_handler_handle(outgoing, &options, future, &error)) {
        wit_http_outgoing_body_drop_own(body);
        report(request->url, &error);
        return false;
    }
    send_body(body, request->body ? request->body : "");
    return true;
}

static inq_answer read_answer(const char *url, wit_http_borrow_incoming_response_t response) {
    wit_http_own_incoming_body_t body;
    wit_http_method_incoming_response_consume(response, &body);
    wit_http_own_input_stream_t input;
    wit_http_method_incoming_body_stream(wit_http_borrow_incoming_body(body), &input);
    uint8_t *bytes = NULL;
    size_t size = 0;
    wit_list_u8_t part;
    wit_streams_stream_error_t end;
    while (wit_streams_method_input_stream_blocking_read(wit_streams_borrow_input_stream(input), READ, &part, &end)) {
        bytes = inq_resize(bytes, size + part.len + 1);
        memcpy(bytes + size, part.ptr, part.len);
        size += part.len;
        wit_list_u8_free(&part);
    }
    inq_answer answer = {.body = ""};
    if (end.tag == WIT_STREAMS_STREAM_ERROR_CLOSED) {
        answer = (inq_answer){wit_http_method_incoming_response_status(response), inq_copy(bytes, size), size};
    } else {
        inq_unavailable("%s: the answer broke off", shown(url));
    }
    free(bytes);
    wit_streams_stream_error_free(&end);
    wit_streams_input_stream_drop_own(input);
    wit_http_incoming_body_drop_own(body);
    return answer;
}

inq_answer inq_http(inq_request request) {
    inq_answer answer = {.body = ""};
    wit_http_own_future_incoming_response_t future;
    if (inq_error() || !start(&request, &future)) {
        return answer;
    }
    wit_http_borrow_future_incoming_response_t borrowed = wit_http_borrow_future_incoming_response(future);
    wit_poll_own_pollable_t answered = wit_http_method_future_incoming_response_subscribe(borrowed);
    wit_poll_method_pollable_block(wit_poll_borrow_pollable(answered));
    wit_poll_pollable_drop_own(answered);
    wit_http_result_result_own_incoming_response_error_code_void_t taken;
    wit_http_method_future_incoming_response_get(borrowed, &taken);
    wit_http_result_own_incoming_response_error_code_t *result = &taken.val.ok;
    if (result->is_err) {
        report(request.url, &result->val.err);
    } else {
        answer = read_answer(request.url, wit_http_borrow_incoming_response(result->val.ok));
        wit_http_incoming_response_drop_own(result->val.ok);
    }
    wit_http_future_incoming_response_drop_own(future);
    return answer;
}

const char *inq_get(const char *url, ...) {
    INQ_FORMATTED(whole_url, url);
    inq_answer answer = inq_http((inq_request){.url = whole_url});
    if (answer.status >= 500 || answer.status == 429) {
        inq_unavailable("%s answered %d", shown(whole_url), answer.status);
    } else if (answer.status >= 300) {
        inq_fail("%s answered %d", shown(whole_url), answer.status);
    }
    return inq_error() ? "" : (const char *)inq_decode(answer.body, answer.size).ptr;
}
