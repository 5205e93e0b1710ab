// What libraries for sockets expect of POSIX, and the C library of WASI lacks.

#include <errno.h>
#include <fcntl.h>
#include <netdb.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/socket.h>
#include <time.h>
#include <unistd.h>

int __real_fcntl(int descriptor, int command, ...);
ssize_t __real_read(int descriptor, void *buffer, size_t size);

static bool is_socket(int descriptor) {
    int earlier_error = errno;
    int type;
    bool has_type = getsockopt(descriptor, SOL_SOCKET, SO_TYPE, &type, &(socklen_t){sizeof type}) == 0;
    errno = earlier_error;
    return has_type;
}

// In some versions of the C library, `read` ignores a socket's timeout and its `O_NONBLOCK`.
ssize_t __wrap_read(int descriptor, void *buffer, size_t size) {
    return is_socket(descriptor) ? recv(descriptor, buffer, size, 0) : __real_read(descriptor, buffer, size);
}

// Some versions of the C library know a socket's `O_NONBLOCK` only through `ioctl`, which cannot read it back.
int __wrap_fcntl(int descriptor, int command, ...) {
    int flags = 0;
    if (command == F_SETFL || command == F_SETFD) {
        va_list arguments;
        va_start(arguments, command);
        flags = va_arg(arguments, int);
        va_end(arguments);
    }
    int result = __real_fcntl(descriptor, command, flags);
    if (result != -1 || !is_socket(descriptor)) {
        return result;
    }
    if (command == F_SETFL) {
        return ioctl(descriptor, FIONBIO, &(int){(flags & O_NONBLOCK) != 0});
    }
    return command == F_GETFL ? O_RDWR : result;
}

// Zig's header makes `h_errno` a call of this function.
__attribute__((weak)) int *__h_errno_location(void) {
    static int error;
    return &error;
}

// The C library's own function finds no name. The result lasts until the next call, as POSIX allows.
struct hostent *__wrap_gethostbyname(const char *name) {
    static struct in_addr address;
    static char *addresses[] = {(char *)&address, NULL};
    static char *no_aliases[] = {NULL};
    static struct hostent host;
    struct addrinfo *found = NULL;
    if (getaddrinfo(name, NULL, &(struct addrinfo){.ai_family = AF_INET}, &found) != 0 || !found) {
        h_errno = HOST_NOT_FOUND;
        return NULL;
    }
    address = ((struct sockaddr_in *)found->ai_addr)->sin_addr;
    freeaddrinfo(found);
    host = (struct hostent){(char *)name, no_aliases, AF_INET, sizeof address, addresses};
    return &host;
}

// No signal ever arrives in the sandbox, so no handler has to be kept. Libraries call this to ignore SIGPIPE.
void (*signal(int number, void (*handler)(int)))(int) {
    (void)number, (void)handler;
    return SIG_DFL;
}

// `SIG_IGN` and `SIG_ERR` are the addresses of these functions.
void __SIG_IGN(int number) {
    (void)number;
}

void __SIG_ERR(int number) {
    (void)number;
    __builtin_trap();
}

// Libraries measure timeouts with this function, so it counts the time since its first call, as on Windows.
clock_t clock(void) {
    static struct timespec start;
    static bool has_started;
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    if (!has_started) {
        start = now;
        has_started = true;
    }
    double seconds = (double)(now.tv_sec - start.tv_sec) + (double)(now.tv_nsec - start.tv_nsec) / 1e9;
    return (clock_t)(seconds * CLOCKS_PER_SEC);
}

pid_t getpid(void) {
    return 1;
}
