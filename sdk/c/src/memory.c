// Arenas, which are why an author frees nothing.

#include <stdalign.h>
#include <stdlib.h>
#include <string.h>

#include "internal.h"

struct inq_block {
    struct inq_block *older;
    void (*finish)(void *);
    alignas(max_align_t) uint8_t memory[];
};

inq_arena inq_session_arena;
inq_arena *inq_current = &inq_session_arena;

void *inq_resize(void *memory, size_t size) {
    void *resized = realloc(memory, size);
    if (!resized) {
        abort();
    }
    return resized;
}

void *inq_allocate_resource(size_t size, void (*finish)(void *)) {
    if (size > SIZE_MAX - sizeof(struct inq_block)) {
        abort();
    }
    struct inq_block *block = inq_resize(NULL, sizeof *block + size);
    block->older = inq_current->newest;
    block->finish = finish;
    inq_current->newest = block;
    return memset(block->memory, 0, size);
}

void *inq_allocate(size_t size) {
    return inq_allocate_resource(size, NULL);
}

void inq_finish_arena(inq_arena *arena) {
    for (struct inq_block *block = arena->newest; block; block = block->older) {
        if (block->finish) {
            block->finish(block->memory);
            block->finish = NULL;
        }
    }
}

void inq_free_arena(inq_arena *arena) {
    while (arena->newest) {
        struct inq_block *block = arena->newest;
        arena->newest = block->older;
        free(block);
    }
}
