// Sets the calendar of a process without touching its steady clock, as a time server or a flat battery does.
// The file that CALENDAR_FILE names has the seconds by which the calendar is ahead.

#define _GNU_SOURCE
#include <dlfcn.h>
#include <fcntl.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <time.h>

static volatile int64_t *ahead;

__attribute__((constructor)) static void map_file(void) {
    ahead = mmap(NULL, sizeof *ahead, PROT_READ, MAP_SHARED, open(getenv("CALENDAR_FILE"), O_RDONLY | O_CLOEXEC), 0);
}

int clock_gettime(clockid_t clock, struct timespec *time) {
    static int (*next)(clockid_t, struct timespec *);
    if (!next) {
        next = dlsym(RTLD_NEXT, "clock_gettime");
    }
    int result = next(clock, time);
    if (ahead && ahead != MAP_FAILED && clock == CLOCK_REALTIME) {
        time->tv_sec += *ahead;
    }
    return result;
}
