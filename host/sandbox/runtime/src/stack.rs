//! Describes where a guest was when it trapped or was stopped.

use wasmtime::WasmBacktrace;

use crate::lines::Lines;

/// The number of frames that are listed.
const MAX_FRAMES: usize = 8;

/// Lists the top of the guest's stack, if the error has it. `lines` is the component's section with the lines of its sources.
pub(crate) fn top(error: &wasmtime::Error, lines: Option<&[u8]>) -> Option<String> {
    let frames = error.downcast_ref::<WasmBacktrace>()?.frames();
    if frames.is_empty() {
        return None;
    }
    let lines: Lines = lines.and_then(|section| serde_json::from_slice(section).ok()).unwrap_or_default();
    let mut names = Vec::new();
    let mut own_frames = None;
    for frame in frames {
        let Some(name) = frame.func_name() else { continue };
        let mut name = format!("{:#}", rustc_demangle::demangle(name));
        if let Some(place) = frame.func_offset().and_then(|offset| lines.place(frame.func_index(), offset)) {
            name += &format!(" at {place}");
            own_frames = Some(names.len() + 1);
        }
        names.push(name);
    }
    // Only the SDK lies below the author's outermost function.
    names.truncate(own_frames.unwrap_or(usize::MAX));
    Some(listed(&names))
}

fn listed(names: &[String]) -> String {
    // Rust's own handling of a panic takes about ten frames, which say nothing about the cause.
    // The handler of a failed check in C has logged the cause.
    let is_handler =
        |name: &String| name.starts_with("core::panicking::") || name.starts_with("__ubsan_handle_");
    let cause = names.iter().rposition(is_handler).map_or(0, |last| last + 1);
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
