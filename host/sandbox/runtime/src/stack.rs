//! Describes where a guest was when it trapped or was stopped.

use wasmtime::WasmBacktrace;

/// The number of frames that are listed.
const MAX_FRAMES: usize = 8;

/// Lists the top of the guest's stack, if the error has it.
pub(crate) fn top(error: &wasmtime::Error) -> Option<String> {
    let frames = error.downcast_ref::<WasmBacktrace>()?.frames();
    if frames.is_empty() {
        return None;
    }
    let names = frames.iter().filter_map(|frame| frame.func_name());
    Some(listed(&Vec::from_iter(names.map(|name| format!("{:#}", rustc_demangle::demangle(name))))))
}

fn listed(names: &[String]) -> String {
    // Rust's own handling of a panic takes about ten frames, which say nothing about the cause.
    let cause =
        names.iter().rposition(|name| name.starts_with("core::panicking::")).map_or(0, |last| last + 1);
    // Calls of the host go through generated functions with such names.
    let own = names[cause..].iter().map(String::as_str).filter(|name| !name.starts_with("indirect-"));
    match Vec::from_iter(own.take(MAX_FRAMES)).as_slice() {
        [] => "a function whose name the build has stripped".to_owned(),
        own => own.join(" < "),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_stack_of_a_panic_begins_at_its_cause() {
        let names = [
            "abort",
            "core::panicking::panic_fmt",
            "core::panicking::panic_bounds_check",
            "gauge::range",
            "observe",
        ];
        assert_eq!(listed(&names.map(str::to_owned)), "gauge::range < observe");
    }
}
