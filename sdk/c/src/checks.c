// The compiler adds checks to the author's code, and one that fails calls a function here. Their names are clang's.

#include "internal.h"

void __ubsan_handle_type_mismatch_minimal_abort(void) {
    inq_crash("a null pointer was used");
}

void __ubsan_handle_pointer_overflow_minimal_abort(void) {
    inq_crash("an offset was added to a null pointer, or led outside the memory");
}

void __ubsan_handle_out_of_bounds_minimal_abort(void) {
    inq_crash("an index is outside its array");
}

void __ubsan_handle_divrem_overflow_minimal_abort(void) {
    inq_crash("an integer was divided by zero");
}
