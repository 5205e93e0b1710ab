// Finds values in the parameters. The host has checked that they are JSON, so nothing here can fail.

#include <stdlib.h>
#include <string.h>

#include "internal.h"

// Skips what separates values.
static const char *next_token(const char *at) {
    return at + strspn(at, " \t\r\n,:");
}

static const char *after_string(const char *at) {
    for (at++; *at != '"'; at++) {
        if (*at == '\\') {
            at++;
        }
    }
    return at + 1;
}

static bool is_end(const char *at) {
    return *at == ']' || *at == '}';
}

// Returns the next value or key, or the end of the array or the object.
static const char *after(const char *value) {
    if (*value == '"') {
        return next_token(after_string(value));
    }
    if (*value != '[' && *value != '{') {
        return next_token(value + strcspn(value, " \t\r\n,]}"));
    }
    const char *at = next_token(value + 1);
    while (!is_end(at)) {
        at = after(at);
    }
    return next_token(at + 1);
}

static uint32_t code_unit(const char *digits) {
    char text[5] = "";
    return strtoul(memcpy(text, digits, 4), NULL, 16);
}

// Writes a character as UTF-8, and returns its end.
static char *encode(char *out, uint32_t point) {
    static const uint8_t FIRST[] = {0, 0xc0, 0xe0, 0xf0};
    int following = (point >= 0x80) + (point >= 0x800) + (point >= 0x10000);
    *out++ = (char)(FIRST[following] | point >> 6 * following);
    while (following-- > 0) {
        *out++ = (char)(0x80 | (point >> 6 * following & 0x3f));
    }
    return out;
}

const char *inq_json_text(const char *value) {
    static const char LETTERS[] = "bfnrt";
    char *text = inq_allocate(after_string(value) - value);
    char *out = text;
    const char *at = value + 1;
    while (*at != '"') {
        if (*at != '\\') {
            *out++ = *at++;
        } else if (at[1] != 'u') {
            const char *letter = strchr(LETTERS, at[1]);
            *out++ = letter ? "\b\f\n\r\t"[letter - LETTERS] : at[1];
            at += 2;
        } else {
            uint32_t point = code_unit(at + 2);
            at += 6;
            if (point >= 0xd800 && point <= 0xdbff) {
                point = 0x10000 + ((point - 0xd800) << 10) + (code_unit(at + 2) - 0xdc00);
                at += 6;
            }
            out = encode(out, point);
        }
    }
    return text;
}

static const char *member(const char *object, const char *name) {
    for (const char *key = next_token(object + 1); !is_end(key); key = after(after(key))) {
        if (strcmp(inq_json_text(key), name) == 0) {
            return after(key);
        }
    }
    return NULL;
}

static const char *element(const char *array, const char *position) {
    char *end;
    unsigned long wanted = strtoul(position, &end, 10);
    if (end == position || *end != '\0') {
        return NULL;
    }
    for (const char *at = next_token(array + 1); !is_end(at); at = after(at)) {
        if (wanted-- == 0) {
            return at;
        }
    }
    return NULL;
}

const char *inq_json_find(const char *value, const char *path) {
    value = next_token(value);
    size_t length = strcspn(path, "/");
    const char *name = inq_copy(path, length);
    const char *found = NULL;
    if (*value == '{') {
        found = member(value, name);
    } else if (*value == '[') {
        found = element(value, name);
    }
    return found && path[length] == '/' ? inq_json_find(found, path + length + 1) : found;
}

int inq_json_count(const char *array) {
    int count = 0;
    for (const char *at = next_token(array + 1); !is_end(at); at = after(at)) {
        count++;
    }
    return count;
}
