// A connection to a device, over the sockets of the C library.

#include <errno.h>
#include <netdb.h>
#include <poll.h>
#include <stdlib.h>
#include <string.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

#include "internal.h"

// A device that never ends its line must not fill the memory.
#define MAX_LINE (64 << 10)
// The bytes of one read.
#define READ 4096
#define NO_SOCKET (-1)

struct inq_connection {
    const char *address;
    int socket;
    int timeout_ms;
    char line_end;
    // What has arrived, and was not asked for yet.
    uint8_t *unread;
    size_t unread_count;
};

static int64_t monotonic_ms(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

static bool wait_for(int socket, short event, int64_t until) {
    int64_t left = until - monotonic_ms();
    struct pollfd waiting = {.fd = socket, .events = event};
    return left > 0 && poll(&waiting, 1, (int)left) > 0;
}

// Returns zero, or the number of the error.
static int connect_to(inq_connection *connection, const struct addrinfo *target) {
    int new_socket = socket(target->ai_family, SOCK_STREAM | SOCK_NONBLOCK, 0);
    if (new_socket < 0) {
        return errno;
    }
    int error = connect(new_socket, target->ai_addr, target->ai_addrlen) == 0 ? 0 : errno;
    if (error == EINPROGRESS) {
        error = ETIMEDOUT;
        if (wait_for(new_socket, POLLOUT, monotonic_ms() + connection->timeout_ms)) {
            getsockopt(new_socket, SOL_SOCKET, SO_ERROR, &error, &(socklen_t){sizeof error});
        }
    }
    if (error == 0) {
        connection->socket = new_socket;
    } else {
        close(new_socket);
    }
    return error;
}

// Divides `host:port`. The host recognizes a serial port by its name, and ignores the number.
static bool split(const char *address, const char **host, const char **port) {
    const char *colon = strrchr(address, ':');
    size_t length = colon ? (size_t)(colon - address) : strlen(address);
    bool has_brackets = length > 2 && address[0] == '[' && address[length - 1] == ']';
    *host = has_brackets ? inq_copy(address + 1, length - 2) : inq_copy(address, length);
    *port = colon ? colon + 1 : "1";
    size_t digits = strspn(*port, "0123456789");
    bool is_port = digits > 0 && digits <= 5 && (*port)[digits] == '\0' && atoi(*port) <= UINT16_MAX;
    return length > 0 && is_port && !strchr(address, '/');
}

static void finish(void *memory) {
    inq_connection *connection = memory;
    if (connection->socket != NO_SOCKET) {
        close(connection->socket);
    }
    free(connection->unread);
}

inq_connection *inq_connect(const char *address, int timeout_ms) {
    inq_connection *connection = inq_allocate_resource(sizeof *connection, finish);
    connection->address = (const char *)inq_string(address).ptr;
    connection->socket = NO_SOCKET;
    connection->timeout_ms = timeout_ms;
    connection->line_end = '\n';
    const char *host;
    const char *port;
    if (!split(connection->address, &host, &port)) {
        inq_fail("%s is neither host:port nor the name of a serial port", inq_quoted(address, strlen(address)));
    }
    if (timeout_ms <= 0) {
        inq_fail("the timeout for %s is %d ms, and must be above zero", address, timeout_ms);
    }
    if (inq_error()) {
        return connection;
    }
    struct addrinfo *targets = NULL;
    if (getaddrinfo(host, port, &(struct addrinfo){.ai_socktype = SOCK_STREAM}, &targets) != 0 || !targets) {
        inq_unavailable("cannot connect to %s: the name has no address", address);
        return connection;
    }
    int error = connect_to(connection, targets);
    for (const struct addrinfo *target = targets->ai_next; target && error != 0; target = target->ai_next) {
        error = connect_to(connection, target);
    }
    freeaddrinfo(targets);
    if (error != 0) {
        inq_unavailable("cannot connect to %s: %s", address, strerror(error));
    }
    return connection;
}

void inq_set_line_end(inq_connection *connection, char end) {
    connection->line_end = end;
}

static bool is_usable(const inq_connection *connection) {
    inq_expect_pointer(connection);
    // The author has forgotten the error of `inq_connect`.
    if (connection->socket == NO_SOCKET) {
        inq_unavailable("there is no connection to %s", connection->address);
    }
    return !inq_error();
}

static void report(const inq_connection *connection, const char *what) {
    if (connection->unread_count == 0) {
        inq_unavailable("%s %s", connection->address, what);
    } else {
        const char *begun = inq_quoted(connection->unread, connection->unread_count);
        inq_unavailable("%s %s; it had sent %s", connection->address, what, begun);
    }
}

void inq_send(inq_connection *connection, const void *bytes, size_t count) {
    size_t sent = 0;
    while (is_usable(connection) && sent < count) {
        ssize_t taken = send(connection->socket, (const uint8_t *)bytes + sent, count - sent, 0);
        if (taken > 0) {
            sent += (size_t)taken;
        } else if (taken == 0 || errno != EWOULDBLOCK) {
            report(connection, "closed the connection");
        } else if (!wait_for(connection->socket, POLLOUT, monotonic_ms() + connection->timeout_ms)) {
            report(connection, inq_format("took no bytes for %d ms", connection->timeout_ms));
        }
    }
}

// Waits for more bytes, or reports an error.
static void receive(inq_connection *connection, int64_t until) {
    if (!wait_for(connection->socket, POLLIN, until)) {
        report(connection, inq_format("did not answer within %d ms", connection->timeout_ms));
        return;
    }
    connection->unread = inq_resize(connection->unread, connection->unread_count + READ);
    ssize_t count = recv(connection->socket, connection->unread + connection->unread_count, READ, 0);
    if (count > 0) {
        connection->unread_count += (size_t)count;
    } else if (count == 0 || errno != EWOULDBLOCK) {
        report(connection, "closed the connection");
    }
}

static uint8_t *take(inq_connection *connection, size_t count) {
    uint8_t *taken = (uint8_t *)inq_copy(connection->unread, count);
    connection->unread_count -= count;
    memmove(connection->unread, connection->unread + count, connection->unread_count);
    return taken;
}

const uint8_t *inq_bytes(inq_connection *connection, size_t count) {
    int64_t until = monotonic_ms() + connection->timeout_ms;
    while (is_usable(connection)) {
        if (connection->unread_count >= count) {
            return take(connection, count);
        }
        receive(connection, until);
    }
    return inq_allocate(count);
}

// With "\r\n" as the end of lines, the other character remains at the start or at the end.
static const char *trimmed(const uint8_t *line, size_t length) {
    while (length > 0 && (line[length - 1] == '\r' || line[length - 1] == '\n')) {
        length--;
    }
    size_t start = length > 0 && (line[0] == '\r' || line[0] == '\n') ? 1 : 0;
    // A zero byte would hide the rest of the line, so that "12\0" "34" became the number 12.
    if (memchr(line, '\0', length)) {
        inq_fail("the line %s has a zero byte", inq_quoted(line, length));
        return "";
    }
    return (const char *)inq_decode(line + start, length - start).ptr;
}

const char *inq_line(inq_connection *connection) {
    int64_t until = monotonic_ms() + connection->timeout_ms;
    while (is_usable(connection)) {
        const uint8_t *end = memchr(connection->unread, connection->line_end, connection->unread_count);
        if (end) {
            size_t length = (size_t)(end - connection->unread);
            return trimmed(take(connection, length + 1), length);
        }
        if (connection->unread_count > MAX_LINE) {
            inq_fail("%s sent %d bytes without an end of line", connection->address, MAX_LINE);
        } else {
            receive(connection, until);
        }
    }
    return "";
}

void inq_command(inq_connection *connection, const char *text, ...) {
    INQ_FORMATTED(command, text);
    inq_send(connection, command, strlen(command));
}

const char *inq_query(inq_connection *connection, const char *text, ...) {
    INQ_FORMATTED(question, text);
    inq_send(connection, question, strlen(question));
    return inq_line(connection);
}
