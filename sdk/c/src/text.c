// Texts between an author, a device and the host.

#include <ctype.h>
#include <math.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"

// The number of bytes that a message quotes.
#define QUOTED 80

char *inq_copy(const void *bytes, size_t count) {
    return memcpy(inq_allocate(count + 1), bytes, count);
}

// Returns the length of the UTF-8 sequence at the start of the bytes, or zero if there is none.
static size_t sequence_length(const uint8_t *bytes, size_t count) {
    uint8_t first = bytes[0];
    if (first < 0x80) {
        return 1;
    }
    size_t length = first < 0xe0 ? 2 : first < 0xf0 ? 3 : 4;
    if (first < 0xc2 || first > 0xf4 || count < length) {
        return 0;
    }
    uint32_t point = first & (0x7f >> length);
    for (size_t index = 1; index < length; index++) {
        if ((bytes[index] & 0xc0) != 0x80) {
            return 0;
        }
        point = point << 6 | (bytes[index] & 0x3f);
    }
    bool is_overlong = (length == 3 && point < 0x800) || (length == 4 && point < 0x10000);
    bool is_surrogate = point >= 0xd800 && point <= 0xdfff;
    return is_overlong || is_surrogate || point > 0x10ffff ? 0 : length;
}

wit_string_t inq_decode(const void *bytes, size_t count) {
    const uint8_t *source = bytes;
    wit_string_t text = {inq_allocate(2 * count + 1), 0};
    size_t read = 0;
    while (read < count) {
        size_t length = sequence_length(source + read, count - read);
        if (length > 0) {
            memcpy(text.ptr + text.len, source + read, length);
            text.len += length;
            read += length;
        } else {
            text.ptr[text.len++] = 0xc0 | source[read] >> 6;
            text.ptr[text.len++] = 0x80 | (source[read] & 0x3f);
            read++;
        }
    }
    return text;
}

wit_string_t inq_string(const char *text) {
    inq_expect_pointer(text);
    return inq_decode(text, strlen(text));
}

char *inq_format_list(const char *format, va_list arguments) {
    va_list again;
    va_copy(again, arguments);
    int length = vsnprintf(NULL, 0, format, arguments);
    if (length < 0) {
        abort();
    }
    char *text = inq_allocate((size_t)length + 1);
    vsnprintf(text, (size_t)length + 1, format, again);
    va_end(again);
    return text;
}

char *inq_format(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    char *text = inq_format_list(format, arguments);
    va_end(arguments);
    return text;
}

const char *inq_quoted(const void *bytes, size_t count) {
    char escaped[4 * QUOTED + 1] = "";
    char *end = escaped;
    for (size_t index = 0; index < count && index < QUOTED; index++) {
        uint8_t byte = ((const uint8_t *)bytes)[index];
        end += sprintf(end, iscntrl(byte) ? "\\x%02x" : "%c", byte);
    }
    return inq_format("\"%s\"%s", escaped, count > QUOTED ? "…" : "");
}

double inq_decimal(const char *text) {
    static const char SPACE[] = " \t\r\n";
    inq_expect_pointer(text);
    const char *start = text + strspn(text, SPACE);
    char *end;
    double number = strtod(start, &end);
    // `strtod` also reads "nan", "inf" and hexadecimal numbers.
    bool is_decimal = end > start && end == start + strspn(start, "+-.0123456789eE");
    if (!is_decimal || end[strspn(end, SPACE)] != '\0' || !isfinite(number)) {
        inq_fail("%s is not a number", inq_quoted(text, strlen(text)));
        return 0;
    }
    return number;
}
